import assert from 'node:assert/strict';
import { namespaceOfVolume } from '../../../src/hostagent/shared/instance-names.ts';
import { createJobs, type Jobs, type JobFunction } from '../../../src/hostagent/shared/jobs.ts';
import { nameStandbySlotVolume } from '../../../src/hostagent/standby/name-standby-slot-volume.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Work that the test ends, and what the agents are told. */
function open(maxAtOnce = 2) {
  const stop = new AbortController();
  const jobs: Jobs = createJobs({ maxAtOnce, signal: stop.signal });
  const woken: string[] = [];
  const begun: string[] = [];
  const ends = new Map<string, (error?: Error) => void>();
  const workOn =
    (on: string): JobFunction =>
    (report, signal) =>
      new Promise((resolve, reject) => {
        begun.push(on);
        report('half');
        ends.set(on, (error) => {
          if (error === undefined) resolve();
          else reject(error);
        });
        signal.addEventListener('abort', () => {
          reject(signal.reason as Error);
        });
      });
  return {
    jobs,
    woken,
    begun,
    stop,
    ensure: (on: string, doing = 'making') =>
      jobs.ensure({ on, doing, wake: () => void woken.push(`${doing} ${on}`) }, workOn(on)),
    end: async (on: string, error?: Error) => {
      ends.get(on)?.(error);
      await settle();
    },
  };
}

describe('hostagent/shared/jobs', () => {
  it('starts a job once, and reports its progress and its end', async () => {
    const { begun, end, ensure, woken } = open();
    assert.equal(ensure('a'), 'making');
    await settle();
    assert.equal(ensure('a'), 'making: half');
    await end('a');
    assert.deepEqual([begun, woken], [['a'], ['making a']]);
  });

  it("rethrows a job's error once, and then starts the job again", async () => {
    const { begun, end, ensure } = open();
    ensure('a');
    await settle();
    await end('a', new Error('no space'));
    assert.throws(() => ensure('a'), /no space/);
    assert.equal(ensure('a'), 'making');
    await settle();
    assert.deepEqual(begun, ['a', 'a']);
  });

  it('serializes the jobs on a volume, and notifies all waiters', async () => {
    const { begun, end, ensure, woken } = open();
    ensure('a');
    await settle();
    assert.equal(ensure('a', 'copying'), 'copying: waiting for this to finish: making');
    await end('a');
    assert.deepEqual([begun, woken], [['a'], ['making a', 'copying a']]);
  });

  it('limits the number of concurrent jobs, and starts them in order', async () => {
    const { begun, end, ensure } = open(1);
    for (const on of ['a', 'b', 'c']) ensure(on);
    await settle();
    assert.deepEqual(begun, ['a']);
    await end('a');
    assert.deepEqual(begun, ['a', 'b']);
    await end('b');
    assert.deepEqual(begun, ['a', 'b', 'c']);
  });

  it('finds only running jobs, and rethrows their errors', async () => {
    const { end, ensure, jobs } = open();
    const find = (doing: string): string | undefined => jobs.find({ on: 'a', doing });
    ensure('a');
    await settle();
    assert.deepEqual([find('making'), find('copying')], ['making: half', undefined]);
    await end('a', new Error('no space'));
    assert.throws(() => find('making'), /no space/);
    assert.equal(find('making'), undefined);
  });

  it('cancels a running or queued job without affecting other jobs', async () => {
    const { begun, ensure, jobs } = open(1);
    for (const on of ['a', 'b', 'c']) ensure(on);
    await settle();
    await jobs.cancel('b');
    assert.deepEqual([begun, ensure('a')], [['a'], 'making: half']);
    await jobs.cancel('a');
    await settle();
    assert.deepEqual([begun, ensure('c')], [['a', 'c'], 'making: half']);
  });

  it('aborts all jobs when it stops', async () => {
    const { ensure, jobs, stop } = open(1);
    for (const on of ['a', 'b']) ensure(on);
    await settle();
    stop.abort();
    await jobs.ended();
    assert.equal(ensure('a'), 'making');
    await jobs.ended();
  });

  it('retries a failing job with increasing backoff, however often it is requested', async () => {
    const clock = new FakeClock(0);
    const jobs = createJobs({ maxAtOnce: 1, clock, signal: new AbortController().signal });
    const triedAtMs: number[] = [];
    const fail = (): Promise<void> => {
      triedAtMs.push(clock.now());
      return Promise.reject(new Error('no space'));
    };
    const request = { on: 'disk', doing: 'making it', wake: () => undefined };
    for (const pauseMs of [200, 400, 800]) {
      jobs.ensure(request, fail);
      await jobs.ended();
      for (let half = 0; half < 2; half += 1) {
        assert.throws(() => jobs.ensure(request, fail), /no space/);
        await clock.advance(pauseMs / 2);
      }
    }
    assert.deepEqual(triedAtMs, [0, 200, 600]);
  });

  it("starts a namespace's disk job while the jobs of another fill the queue", async () => {
    const { signal } = new AbortController();
    const jobs = createJobs({ maxAtOnce: 2, namespaceOf: namespaceOfVolume, signal });
    const begun: string[] = [];
    for (const on of ['red_a_1', 'volume_red_b_1', 'red_c_1.spare', 'volume_blue_a_1', 'volume_a_1'])
      jobs.ensure({ on, doing: 'copying', wake: () => undefined }, () => new Promise(() => begun.push(on)));
    await settle();
    assert.deepEqual(begun, ['red_a_1', 'volume_red_b_1', 'volume_blue_a_1', 'volume_a_1']);
  });

  it('counts the jobs on a standby copy for the namespace of its original', () => {
    const slots = ['red_a_1', 'volume_red_b_1'].map((volume) =>
      nameStandbySlotVolume({ hostName: 'red_a', volume, pool: 'local' }, 1),
    );
    assert.deepEqual(slots.map(namespaceOfVolume), ['red', 'red']);
  });

  it("starts a namespace's jobs a second apart on a shared host, unless the last one has ended", async () => {
    const clock = new FakeClock();
    const { signal } = new AbortController();
    const jobs = createJobs({ maxAtOnce: 2, clock, isShared: () => true, signal });
    const begun: string[] = [];
    for (const on of ['red/short', 'red/a', 'red/b', 'red/c', 'blue/a'])
      jobs.ensure({ on, doing: 'copying', wake: () => undefined }, async () => {
        begun.push(on);
        if (on !== 'red/short') await new Promise(() => undefined);
      });
    await settle();
    assert.deepEqual(begun.splice(0), ['red/short', 'blue/a', 'red/a']);
    await clock.advance(5_000);
    await settle();
    assert.deepEqual(begun, ['red/b']);
  });
});
