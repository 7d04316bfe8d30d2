import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readLiveLimits } from '../../../src/api/placement/live-move.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import { vmProgram } from '../../../src/hostagent/exec/jail.ts';
import type { RuntimeSpec, LiveMigrationSource } from '../../../src/hostagent/instance/driver.ts';
import { createInstanceRecords } from '../../../src/hostagent/storage/instance-records.ts';
import { connectSocketInDirectory } from '../../../src/hostagent/instance/qemu/connect-socket-in-directory.ts';
import { firmware } from '../../../src/hostagent/instance/qemu/hardware/board.ts';
import { stopInstances } from '../../../src/hostagent/agents/instance/stop-instances.ts';
import { buildInstance, neverAborted as signal } from '../../support/build-objects.ts';
import { elapse } from '../../support/elapse.ts';
import {
  vmNic,
  machineLimits,
  machineName as name,
  openEmptyMachine,
  type EmptyMachine,
} from '../../support/host/empty-machine.ts';
import { eventually } from '../../support/host/test-host.ts';
import { readCgroupFile } from '../../support/host/cgroup-file.ts';

const mebibyte = 2 ** 20;
const copyMs = 60_000;
const memoryOf = ({ driver }: EmptyMachine) => driver.memory ?? assert.fail('it runs no machines');

describe('host: a virtual machine', () => {
  let here: EmptyMachine;
  let there: EmptyMachine;

  before(async () => {
    here = await openEmptyMachine('vm1');
    there = await openEmptyMachine('vm2');
  });
  afterEach(() => Promise.all([here.remove(), there.remove()]));
  after(() => {
    here.close();
    there.close();
  });

  /** Answers how to end it. */
  async function beginCopy(maxMs = copyMs): Promise<() => Promise<boolean>> {
    const begun = Promise.withResolvers<() => void>();
    const copied = here.driver.whileQuiesced(name, maxMs, () => new Promise((end) => begun.resolve(end)));
    copied.catch(begun.reject);
    const end = await begun.promise;
    return () => {
      end();
      return copied;
    };
  }

  async function stopWithMemory(changes: Partial<RuntimeSpec> = {}): Promise<void> {
    const stop = () =>
      here.desired({ ...changes, keepsMemory: true }, { isRunning: false }).then(here.observe);
    await eventually(stop, (seen) => seen?.state === 'Stopped', 40_000);
  }

  async function freezeAndSave(): Promise<void> {
    await here.desired();
    await here.desired({}, { isFrozen: true });
    await memoryOf(here).withSaved(name, () => Promise.resolve(), signal);
  }

  /** Up to the hand-over. */
  async function sendOver(changes: Partial<RuntimeSpec> = {}): Promise<void> {
    await there.desired(changes, { isRunning: false });
    const open: LiveMigrationSource['open'] = (answers, until) =>
      memoryOf(here).send(name, { answers, limits: readLiveLimits() }, until);
    await memoryOf(there).receive(name, { open, report: () => undefined }, signal);
  }

  it('keeps a VM paused until the last of two concurrent disk copies has ended', async () => {
    await here.desired();
    const endFirst = await beginCopy();
    const endSecond = await beginCopy();
    assert.deepEqual([await endFirst(), await here.readStatus()], [true, 'paused']);
    assert.equal((await here.observe())?.isFrozen, false);
    assert.deepEqual([await endSecond(), await here.readStatus()], [true, 'running']);
  });

  it('resumes a VM when a copy times out', async () => {
    await here.desired();
    const end = await beginCopy(50);
    await eventually(here.readStatus, (status) => status === 'running');
    assert.equal(await end(), false);
  });

  for (const [what, before, status] of [
    ['started', { isRunning: false }, 'prelaunch'],
    ['thawed', { isFrozen: true }, 'paused'],
  ] as const) {
    it(`waits for a copy during which it is ${what}`, async () => {
      await here.desired({}, before);
      await here.desired({}, before);
      const end = await beginCopy();
      await here.desired();
      assert.deepEqual(
        [await here.readStatus(), await end(), await here.readStatus()],
        [status, true, 'running'],
      );
    });
  }

  it('keeps a VM frozen if that was requested during a copy', async () => {
    await here.desired();
    const end = await beginCopy();
    await here.desired({}, { isFrozen: true });
    assert.deepEqual([await end(), await here.readStatus()], [true, 'paused']);
  });

  it('grants the shutdown timeout once after a copy, and not again for further copies', async () => {
    await here.desired();
    const end = await beginCopy();
    const stop = () => here.desired({}, { isRunning: false, stopGraceMs: 2_000 });
    await stop();
    await elapse(2_000, 'expiry');
    await stop();
    assert.deepEqual([await here.readStatus(), await end()], ['paused', true]);
    await stop();
    assert.equal(await here.readStatus(), 'running');
    await elapse(2_000, 'expiry');
    await (
      await beginCopy()
    )();
    await stop();
    assert.equal((await here.observe())?.state, 'Stopped');
  });

  it('is stopped by force also during a snapshot with memory', async () => {
    await here.desired();
    await memoryOf(here).withSaved(
      name,
      () => here.desired({}, { isRunning: false, stopGraceMs: 0 }),
      signal,
    );
    assert.equal((await here.observe())?.state, 'Stopped');
  });

  it('is not resumed on either side of a move by a host shutdown', async () => {
    await here.desired();
    await sendOver();
    for (const [{ driver, observe, places }, move] of [
      [here, 'leaving'],
      [there, 'arriving'],
    ] as const) {
      const countRuns = async () =>
        (await readFile(join(places.machines, name, 'qemu.log'), 'utf8')).match(/running 1/g)?.length ?? 0;
      const records = createInstanceRecords(places.records, logger);
      await records.put({ uid: 'u', object: buildInstance('vm'), move }, name);
      await stopInstances(
        { clock, driver, logger, records },
        new Map([[name, { priority: 0, graceMs: 500 }]]),
        signal,
      );
      assert.deepEqual(
        [(await observe())?.state, await countRuns()],
        ['Stopped', move === 'leaving' ? 1 : 0],
      );
    }
  });

  it('has its state saved at a host shutdown, however short the shutdown timeout is', async () => {
    await here.desired({ keepsMemory: true });
    const records = { get: () => Promise.resolve(undefined) };
    await stopInstances(
      { clock, driver: here.driver, logger, records },
      new Map([[name, { priority: 0, graceMs: 1 }]]),
      signal,
    );
    assert((await readdir(here.rootfs)).includes('memory.json'));
  });

  it('saves its memory again after an attempt that was interrupted at its end', async () => {
    await freezeAndSave();
    await rm(join(here.rootfs, 'memory.json'));
    await stopWithMemory();
    assert((await readdir(here.rootfs)).includes('memory.json'));
  });

  it('saves its memory again after the memory has grown', async () => {
    const limits = { ...machineLimits, memoryBytes: 256 * mebibyte, diskBytes: 4 * mebibyte };
    await freezeAndSave();
    await here.desired({ limits }, { isFrozen: true });
    await stopWithMemory({ limits });
    await here.desired({ limits, keepsMemory: true });
    assert.equal((await here.monitor.list('query-memory-devices', {}, signal)).length, 1);
  });

  it('moves with its disk while frozen, after its memory was saved', async () => {
    await freezeAndSave();
    await writeFile(join(here.rootfs, 'root.img'), 'written', { flag: 'r+' });
    await sendOver();
    assert.match(await readFile(join(there.rootfs, 'root.img'), 'latin1'), /^written/);
    assert.deepEqual([(await here.observe())?.isFrozen, await there.readStatus()], [true, 'paused']);
  });

  it('keeps running and leaves no partial memory file if the pool is too small', async () => {
    const pool = join(here.host.dataDir, 'pool');
    const rootfs = join(pool, 'rootfs');
    const script =
      'truncate -s 8M $0.img && mkfs.ext4 -q -m0 $0.img && mount -m -o loop $0.img $0 && mkdir $1';
    here.host.run('sh', '-c', script, pool, rootfs);
    await here.desired({ rootfs });
    here.host.run('fallocate', '-l', '4M', join(pool, 'others'));
    await assert.rejects(stopWithMemory({ rootfs }), /NoSpace/);
    assert.deepEqual(
      [await here.readStatus(), await readdir(rootfs)],
      ['running', ['root.img', 'uefi.vars']],
    );
  });

  it('reports its actual devices after a change that partly failed', async () => {
    const maxBytes = machineLimits.memoryBytes + 32 * 1024 * mebibyte;
    await here.desired();
    await here.desired({ limits: { ...machineLimits, memoryBytes: maxBytes } });
    const limits = { cpuCount: 2, memoryBytes: maxBytes + 128 * mebibyte, diskBytes: 4 * mebibyte };
    const failure = await here.desired({ limits }).catch(String);
    assert.deepEqual((await here.observe())?.runsWith?.limits, { ...limits, memoryBytes: maxBytes });
    assert.match(failure ?? '', /at the next start/);
  });

  it('keeps its disk rate limits, CPU weight and CPU pinning after a move', async () => {
    const limits = {
      ...machineLimits,
      cpuSet: '0',
      cpuPercent: 50,
      diskWrite: { unit: 'operations', count: 77 },
    } as const;
    await here.desired();
    await here.desired({ limits });
    await sendOver({ limits });
    for (const { monitor, observe } of [here, there]) {
      assert.match(JSON.stringify(await monitor.ask('query-block', {}, signal)), /"iops_wr":77/);
      assert.match(
        await readFile(`/proc/${(await observe())?.pid ?? 0}/status`, 'utf8'),
        /Cpus_allowed_list:\t0\n/,
      );
      assert.match(
        readCgroupFile((await observe())?.pid ?? 0, '../cpu.shares', '../cpu.weight'),
        /^(512|50)$/,
      );
    }
  });

  it('gets a NIC back that the guest was slow to release', async () => {
    const devices = [vmNic];
    await here.desired({ devices });
    await assert.rejects(here.desired({}, { isFrozen: true }), /has not released it/);
    await here.monitor.ask('system_reset', {}, signal);
    await here.desired({ devices });
    assert.match(here.host.run('ip', 'link'), /tap0.*master br0/);
  });

  for (const [what, devices] of [
    ['removed', []],
    ['changed', [{ ...vmNic, hwaddr: '00:16:3e:00:00:02' }]],
  ] as const) {
    it(`is asked to release a NIC that was ${what} during a move`, async () => {
      await here.desired({ devices: [vmNic] });
      await sendOver({ devices: [vmNic] });
      const desired = () => there.desired({ devices }, { isFrozen: true });
      await assert.rejects(desired().then(desired), /has not released it/);
    });
  }

  it('keeps its UEFI variables after a move', async () => {
    const template = await readFile(firmware.plain.template);
    await writeFile(join(here.rootfs, firmware.plain.variables), template.fill('entry', 0x30000, 0x30005));
    // So that the firmware does not run, which would tidy that away.
    await here.desired({}, { isRunning: false });
    const end = await beginCopy();
    await here.desired();
    await here.desired({}, { isFrozen: true });
    await end();
    await sendOver();
    await there.desired();
    assert((await readFile(join(there.rootfs, firmware.plain.variables))).includes('entry'));
  });

  it('delays a resize until a stateful snapshot has finished', async () => {
    const grow = () => here.desired({ limits: { ...machineLimits, diskBytes: 4 * mebibyte } });
    await here.desired();
    await memoryOf(here).withSaved(
      name,
      () => assert.rejects(grow(), /until its snapshot has finished/),
      signal,
    );
    await grow();
    assert.equal(await here.readStatus(), 'running');
  });

  it('is killed and restarted after a fatal QEMU error', async () => {
    await here.desired();
    // Only KVM has internal errors. This state, too, is left by nothing but a reset.
    await here.monitor.ask('set-action', { reboot: 'shutdown', shutdown: 'pause' }, signal);
    await here.monitor.ask('system_reset', {}, signal);
    await eventually(here.readStatus, (status) => status === 'shutdown');
    await here.desired();
    assert.equal((await here.observe())?.state, 'Stopped');
    await here.desired();
    assert.equal(await here.readStatus(), 'running');
  });

  it("does not mistake QEMU's reply to an earlier command for that of a passed descriptor", async () => {
    await here.desired();
    const handAfter = async (stale: string): Promise<void> => {
      const qemu = await connectSocketInDirectory(join(here.places.machines, name), 'monitor');
      await using relay = createServer((helper) => {
        helper.on('error', () => qemu.destroy()).write(`${stale}\r\n`);
        helper.pipe(qemu).pipe(helper);
      }).listen(join(here.host.dataDir, 'monitor'));
      await once(relay, 'listening');
      await promisify(execFile)(vmProgram, ['hand', `--home=${here.host.dataDir}`, '--socket=new']);
    };
    // No descriptor gets through the relay, so QEMU's own answer is a refusal.
    for (const stale of ['{"return": {}, "id": "1-1"}', '{"error": {"desc": "of another"}}'])
      await assert.rejects(handAfter(stale), /No file descriptor supplied/);
  });

  it('accepts a passed file descriptor, and reports why it refuses one', async () => {
    await here.desired();
    const file = join(here.host.dataDir, 'lent');
    await writeFile(file, Buffer.alloc(512));
    const node = (filename: string) => ({ driver: 'file', 'node-name': 'lent', locking: 'off', filename });
    const lend = () => here.monitor.lend({ file, flags: 's' }, 'blockdev-add', node, signal);
    await lend();
    await assert.rejects(lend(), /Duplicate nodes/);
  });
});
