import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { findRawDevice } from '../../../src/hostagent/storage/raw/raw-device.ts';
import { useDisk } from '../../support/contracts/raw-disk-contract.ts';
import { runInVolume, type TransferEnd } from '../../support/contracts/transfer-contract.ts';
import { createLoopDriver } from '../../support/host/loop-driver.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;
const vm = 'default_vm_1';
const other = 'default_other_1';
const first = { volume: vm, snapshot: 'first' };
const restore: StorageStep = { action: 'restoreSnapshot', ...first };
const changesPool = /truncate --size=\d+ "\$1"|cp --sparse|mv "\$1"|rm "\$1"/;

/** Each step, the disks that it leaves, and the volume that then has the given content. */
const cases: Readonly<Record<string, readonly [StorageStep, readonly string[], string?, number?]>> = {
  restoring: [restore, [vm, `${vm}@first`], vm, 1],
  'taking a snapshot': [
    { action: 'createSnapshot', volume: vm, snapshot: 'second' },
    [vm, `${vm}@first`, `${vm}@second`],
    vm,
    2,
  ],
  copying: [
    { action: 'createVolume', volume: { name: other, from: { kind: 'snapshot', ...first } } },
    [vm, `${vm}@first`, other],
    other,
    1,
  ],
  renaming: [{ action: 'renameVolume', volume: vm, to: other }, [other, `${other}@first`], other, 2],
  'deleting a snapshot': [{ action: 'deleteSnapshot', ...first }, [vm], vm, 2],
  deleting: [{ action: 'deleteVolume', name: vm }, []],
};

describe('long: a volume with a raw disk, when musterd dies at each change of the pool', function () {
  this.timeout(5 * 60_000);
  let test: TestHost;
  let broker: CommandBroker;
  let host: Host;
  const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);

  /** A new process. From its change number `lastChange` on, no command starts, so nothing is undone. */
  async function start(lastChange = Infinity): Promise<TransferEnd> {
    let changes = 0;
    const commands: CommandRunner = {
      run(command, until) {
        if (changesPool.test(command.args.join(' '))) changes += 1;
        return changes > lastChange ? Promise.reject(new Error('musterd died')) : broker.run(command, until);
      },
    };
    const pool = { name: 'disks', uid: 'p1', source: join(test.dataDir, 'disks') };
    return { driver: await createLoopDriver({ commands, places: host.places }), pool };
  }

  async function write(end: TransferEnd, content: number): Promise<void> {
    await runInVolume(end, vm, `echo ${content} >state`);
    await useDisk(end, vm, `write -P ${content} 0 64k`);
  }

  /** Fails unless the raw disk matches the file beside it. */
  async function read(end: TransferEnd, volume: string): Promise<number> {
    const content = Number(await runInVolume(end, volume, 'cat state'));
    await useDisk(end, volume, `read -P ${content} 0 64k`);
    return content;
  }

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('killed-raw');
    host = await createHost({ commands: broker, clock: systemClock, dataDir: test.dataDir });
    await apply(await start(), { action: 'createPool' });
  });
  after(() => {
    broker.close();
    test.dispose();
  });

  it('offers no disk while only its file system is attached', async () => {
    const end = await start();
    const volume = { name: vm, from: { kind: 'nothing' }, disk: { diskBytes: 1024 ** 2 } } as const;
    await apply(end, { action: 'createVolume', volume });
    const commands: CommandRunner = {
      run: (command, until) =>
        command.args.includes(`${vm}.raw`)
          ? Promise.reject(new Error('not mapped'))
          : broker.run(command, until),
    };
    const failing = { ...end, driver: await createLoopDriver({ commands, places: host.places }) };
    await assert.rejects(apply(failing, { action: 'attachVolume', name: vm }), /not mapped/);
    const { rootfs } = (await end.driver.observe(end.pool, signal)).volumes[0] ?? assert.fail();
    assert(existsSync(rootfs) && !existsSync((await findRawDevice(rootfs)) ?? rootfs));
    await apply(end, { action: 'deleteVolume', name: vm });
  });

  for (const [title, [step, names, volume, content]] of Object.entries(cases)) {
    it(`finishes ${title}, and never pairs a file system with the wrong disk`, async () => {
      for (let lastChange = 0, hasDied = true; hasDied; lastChange += 1) {
        const before = await start();
        const disk = { diskBytes: 1024 ** 2 };
        await apply(before, {
          action: 'createVolume',
          volume: { name: vm, from: { kind: 'nothing' }, disk },
        });
        await write(before, 1);
        await apply(before, { action: 'createSnapshot', ...first });
        await write(before, 2);
        hasDied = await apply(await start(lastChange), step).then(
          () => false,
          (error: unknown) => String(error).includes('musterd died') || assert.fail(String(error)),
        );
        assert(hasDied || lastChange > 1, 'the step was never interrupted');
        const after = await start();
        const mayBeIncomplete = step.action === 'renameVolume' || step.action === 'deleteVolume';
        for (const { name } of (await after.driver.observe(after.pool, signal)).volumes) {
          await read(after, name).catch((error: unknown) =>
            assert(mayBeIncomplete && String(error).includes('its raw disk is missing'), String(error)),
          );
        }
        await apply(after, step);
        await apply(after, { action: 'removeLeftovers' });
        if (volume !== undefined) assert.equal(await read(after, volume), content);
        const wanted = names.flatMap((name) => [name, name.replace(/@|$/, '.raw$&')]);
        assert.deepEqual(readdirSync(after.pool.source).toSorted(), wanted.toSorted());
        for (const name of [vm, other]) await apply(after, { action: 'deleteVolume', name });
      }
    });
  }
});
