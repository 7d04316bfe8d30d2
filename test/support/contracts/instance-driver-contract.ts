import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import type { Attachment, DeviceSpec } from '../../../src/hostagent/device/driver.ts';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import type {
  InstanceDriver,
  InstanceObservation,
  InstanceProgram,
  RuntimeSpec,
  InstanceStep,
} from '../../../src/hostagent/instance/driver.ts';
import { eventually } from '../host/test-host.ts';

export interface InstanceWorld {
  readonly driver: InstanceDriver;
  /** Its root file system boots, and ends when it is asked to. */
  readonly spec: RuntimeSpec;
  readonly device: { readonly spec: DeviceSpec; readonly attachments: readonly Attachment[] };
  /** Whether what runs has the device, as it sees that itself. */
  isPlugged(observed: InstanceObservation): boolean;
  /** What the host holds it to. */
  readMemoryLimit(observed: InstanceObservation): number | undefined;
  /** A new driver on the same host, as after a restart of musterd. */
  reopen(): Promise<InstanceDriver>;
  /** Ends its first process behind the driver's back. */
  endInstance(observed: InstanceObservation): Promise<void>;
}

const nic = { name: 'eth9', bridge: 'plugs0', hwaddr: '00:16:3e:00:00:09' } as const;
/** On a bridge that the world of a real driver has to have. */
export const testNic = {
  spec: { type: 'nic', id: 'mv000000000009', ...nic },
  attachments: [{ kind: 'nic', hostName: 'mv000000000009', ...nic }],
} as const;

const signal = new AbortController().signal;
const runs = (...words: readonly string[]): InstanceProgram => ({
  words,
  environment: {},
  user: 0,
  group: 0,
});

/** What every instance backend has to hold. The instance does not exist yet, and is gone at the end. */
export function describeInstanceDriver(name: string, open: () => InstanceWorld): void {
  describe(`${name} as an instance driver`, () => {
    const observe = (): Promise<InstanceObservation | undefined> =>
      open().driver.observe(open().spec.name, signal);
    const apply = (step: InstanceStep): Promise<void> => open().driver.apply(step, signal);
    const act = (
      action: 'delete' | 'freeze' | 'kill' | 'requestStop' | 'start' | 'thaw' | 'update',
    ): Promise<void> => {
      const { name: of } = open().spec;
      return apply(action === 'start' ? { action, name: of, attachments: {} } : { action, name: of });
    };
    const observeRunning = async (): Promise<InstanceObservation> => {
      const observed = await observe();
      assert(observed?.state === 'Running');
      return observed;
    };
    const untilStopped = () => eventually(observe, (seen) => seen?.state === 'Stopped');

    it('observes nothing before anything is created', async () => {
      assert.deepEqual([await observe(), await open().driver.list(signal)], [undefined, []]);
    });

    it('defines an instance', async () => {
      const { spec } = open();
      await apply({ action: 'define', spec });
      await apply({ action: 'define', spec });
      const observed = await observe();
      assert.deepEqual([observed?.state, observed?.spec, observed?.uid], ['Stopped', spec, spec.uid]);
      assert.deepEqual(await open().driver.list(signal), [spec.name]);
    });

    it('refuses a definition of an older epoch', async () => {
      const older = { ...open().spec, epoch: open().spec.epoch - 1 };
      await assert.rejects(apply({ action: 'define', spec: older }), (error) => isHostError(error, 'Busy'));
    });

    it('refuses the definition of a different instance with the same name', async () => {
      const other = { ...open().spec, uid: 'another' };
      await assert.rejects(apply({ action: 'define', spec: other }), (error) => isHostError(error, 'InUse'));
    });

    it('opens no session in a stopped or missing instance', async () => {
      const { driver, spec } = open();
      await assert.rejects(driver.open(spec.name, runs('true'), signal), (error) =>
        isHostError(error, 'Busy'),
      );
      await assert.rejects(driver.open('default_other', runs('true'), signal), (error) =>
        isHostError(error, 'NotFound'),
      );
    });

    it('starts the instance idempotently', async () => {
      await act('start');
      const first = await observe();
      await act('start');
      const second = await observe();
      assert.deepEqual([first?.state, first?.runsWith], ['Running', open().spec]);
      assert.deepEqual([second?.pid, second?.startedAtMs], [first?.pid, first?.startedAtMs]);
    });

    it('runs programs in the instance, each with its own streams', async () => {
      const { driver, spec } = open();
      const answer = async (...words: readonly string[]) => {
        const session = await driver.open(spec.name, runs(...words), signal);
        session.stdin.end('hello\n');
        return Promise.all([text(session.stdout), text(session.stderr), session.ended]);
      };
      assert.deepEqual(
        await Promise.all([answer('cat'), answer('true'), answer('false'), answer('nothing')]),
        [
          ['hello\n', '', 0],
          ['', '', 0],
          ['', '', 1],
          ['', 'nothing: command not found\n', 127],
        ],
      );
    });

    it('kills a program whose session is aborted', async () => {
      const { driver, spec } = open();
      const wanted = new AbortController();
      const session = await driver.open(spec.name, runs('cat'), wanted.signal);
      wanted.abort(new Error('enough'));
      await assert.rejects(session.ended, /enough/);
    });

    it('reports what its console has shown', async () => {
      const { driver, spec } = open();
      const log = { isFollowed: false };
      await assert.rejects(driver.log('default_other', log, signal), (error) =>
        isHostError(error, 'NotFound'),
      );
      await assert.doesNotReject(text(await driver.log(spec.name, log, signal)));
    });

    it('allows one console client at a time', async () => {
      const { driver, spec } = open();
      const first = new AbortController();
      const session = await driver.console(spec.name, first.signal);
      await assert.rejects(driver.console(spec.name, signal), (error) => isHostError(error, 'InUse'));
      first.abort(new Error('enough'));
      await assert.rejects(session.ended, /enough/);
      const second = new AbortController();
      const again = await eventually(
        () => driver.console(spec.name, second.signal).catch(() => undefined),
        (found) => found !== undefined,
      );
      again?.ended.catch(() => undefined);
      second.abort();
    });

    it('finds the instance unchanged after a restart of the driver', async () => {
      const before = await observe();
      const driver = await open().reopen();
      assert.deepEqual(await driver.observe(open().spec.name, signal), before);
    });

    it('keeps a change of the definition for the next start', async () => {
      const spec = { ...open().spec, environment: { CHANGED: 'yes' } };
      await apply({ action: 'define', spec });
      const changed = await observe();
      assert.deepEqual([changed?.spec, changed?.runsWith], [spec, open().spec]);
      await apply({ action: 'define', spec: open().spec });
      assert.deepEqual((await observe())?.spec, open().spec);
    });

    it('changes and removes limits while the instance runs', async () => {
      const { pid } = await observeRunning();
      for (const memoryBytes of [96 * 1024 * 1024, 80 * 1024 * 1024, undefined]) {
        const limits = memoryBytes === undefined ? {} : { memoryBytes };
        await apply({ action: 'define', spec: { ...open().spec, limits } });
        await act('update');
        await act('update');
        const observed = await observeRunning();
        assert.equal(open().readMemoryLimit(observed), memoryBytes);
        assert.deepEqual([observed.pid, observed.runsWith?.limits], [pid, limits]);
      }
      await apply({ action: 'define', spec: open().spec });
      await act('update');
    });

    it('attaches a device idempotently, and detaches it', async () => {
      const { device, spec } = open();
      const of = { name: spec.name, device: device.spec };
      const { pid } = await observeRunning();
      for (let time = 1; time <= 2; time += 1) {
        await apply({ action: 'plug', ...of, attachments: device.attachments });
        const plugged = await observeRunning();
        assert.deepEqual([plugged.runsWith?.devices, open().isPlugged(plugged)], [[device.spec], true]);
      }
      for (let time = 1; time <= 2; time += 1) {
        await apply({ action: 'unplug', ...of });
        const unplugged = await observeRunning();
        assert.deepEqual([unplugged.runsWith?.devices, open().isPlugged(unplugged)], [[], false]);
      }
      assert.equal((await observeRunning()).pid, pid);
    });

    it('freezes and unfreezes the instance', async () => {
      const { pid } = await observeRunning();
      for (const [action, isFrozen] of [
        ['freeze', true],
        ['thaw', false],
      ] as const) {
        await act(action);
        await act(action);
        const observed = await observeRunning();
        assert.deepEqual([observed.isFrozen, observed.pid], [isFrozen, pid]);
        const { driver, spec } = open();
        const session = driver.open(spec.name, runs('true'), signal);
        if (isFrozen) await assert.rejects(session, (error) => isHostError(error, 'Busy'));
        else assert.equal(await (await session).ended, 0);
      }
    });

    it('freezes the instance temporarily, without reporting it and with a timeout', async () => {
      const { driver, spec } = open();
      const seen: (boolean | undefined)[] = [];
      const look = async (): Promise<void> => {
        seen.push((await observeRunning()).isFrozen);
      };
      assert.equal(await driver.whileQuiesced(spec.name, 10_000, look), true);
      await assert.rejects(
        driver.whileQuiesced(spec.name, 10_000, () => Promise.reject(new Error('disk full'))),
        /disk full/,
      );
      await look();
      assert.deepEqual(seen, [false, false]);
      const session = await driver.open(spec.name, runs('true'), signal);
      assert.equal(await session.ended, 0);
    });

    it('refuses to delete a running instance', async () => {
      await assert.rejects(act('delete'), (error) => isHostError(error, 'InUse'));
    });

    it('reports that an instance ended', async () => {
      const ended: string[] = [];
      const watching = new AbortController();
      open().driver.watchExits((name) => ended.push(name), watching.signal);
      const running = await observe();
      assert(running !== undefined);
      await open().endInstance(running);
      await eventually(
        () => ended,
        (names) => names.length > 0,
        2_500,
      );
      watching.abort();
      assert.deepEqual([...new Set(ended)], [open().spec.name]);
      const stopped = await untilStopped();
      assert.deepEqual([stopped?.stopRequestedAtMs, stopped?.startedAtMs === undefined], [undefined, false]);
    });

    it('shuts the instance down on request, even if it is frozen', async () => {
      await act('start');
      await act('freeze');
      await act('requestStop');
      assert.notEqual((await observe())?.stopRequestedAtMs, undefined);
      await untilStopped();
    });

    it('kills the instance, even if it is frozen', async () => {
      await act('start');
      assert.equal((await observe())?.stopRequestedAtMs, undefined);
      await act('freeze');
      await act('kill');
      await untilStopped();
      await act('kill');
    });

    it('deletes the instance idempotently, and leaves nothing', async () => {
      await act('delete');
      await act('delete');
      assert.deepEqual([await observe(), await open().driver.list(signal)], [undefined, []]);
    });
  });
}
