import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readLiveLimits } from '../../../src/api/placement/live-move.ts';
import type { LiveMigrationSource } from '../../../src/hostagent/instance/driver.ts';
import { readDiskBytes } from '../../../src/hostagent/instance/qemu/change-machine.ts';
import { diskProgram } from '../../../src/hostagent/exec/disk-program.ts';
import { exposeRawDevice, unlinkRawDevice } from '../../../src/hostagent/storage/raw/raw-device.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import {
  machineLimits,
  machineName as name,
  openEmptyMachine,
  type EmptyMachine,
} from '../../support/host/empty-machine.ts';
import { eventually } from '../../support/host/test-host.ts';

const mib = 2 ** 20;
const run = (program: string, ...args: string[]) => execFileSync(program, args, { encoding: 'utf8' }).trim();
const memoryOf = ({ driver }: EmptyMachine) => driver.memory ?? assert.fail('it runs no machines');
const sized = (size: number) => ({ limits: { ...machineLimits, diskBytes: size * mib } });

/** A loop device of 4 MiB as the raw disk of the volume in that directory. */
async function giveRawDisk(directory: string) {
  const file = `${directory}.disk`;
  run('truncate', '--size=4M', file);
  const device = run('losetup', '--find', '--show', file);
  await exposeRawDevice(directory, device);
  return {
    device,
    file,
    grow: () => run('sh', '-ec', 'truncate --size=8M "$0"; losetup --set-capacity "$1"', file, device),
    async [Symbol.asyncDispose]() {
      await unlinkRawDevice(directory);
      run('sh', '-ec', 'losetup --detach "$1"; rm "$0"', file, device);
    },
  };
}

describe('host: a virtual machine with raw disks', () => {
  let here: EmptyMachine;
  let there: EmptyMachine;
  const use = (drive: string, order: string) =>
    here.monitor.ask('human-monitor-command', { 'command-line': `qemu-io ${drive} "${order}"` }, signal);

  before(async () => {
    here = await openEmptyMachine('raw1');
    there = await openEmptyMachine('raw2');
  });
  afterEach(() => Promise.all([here.remove(), there.remove()]));
  after(() => {
    here.close();
    there.close();
  });

  it('writes and discards on the device, sees it grow, and resumes from saved memory', async () => {
    await using disk = await giveRawDisk(dirname(here.rootfs));
    await here.desired(sized(4));
    await use('root', 'write -P 65 0 2M');
    await use('root', 'discard 1M 1M');
    assert.match(readFileSync(disk.file, 'latin1'), /^A{1048576}\0+$/);
    assert.equal(statSync(join(here.rootfs, 'root.img')).blocks, 0);
    disk.grow();
    await here.desired(sized(8));
    assert.equal(await readDiskBytes(here.monitor, signal), 8 * mib);
    const kept = { ...sized(8), keepsMemory: true };
    const stop = () => here.desired(kept, { isRunning: false }).then(here.observe);
    await eventually(stop, (seen) => seen?.state === 'Stopped', 40_000);
    assert.equal(run(diskProgram, 'locked', disk.device), '');
    await here.desired(kept);
    assert.equal(await here.readStatus(), 'running');
  });

  it('gets a block volume as its device, which is locked until it is unplugged', async () => {
    const directory = join(here.host.dataDir, 'data');
    await using disk = await giveRawDisk(directory);
    const drive = {
      type: 'drive',
      medium: 'block',
      id: 'data',
      name: 'data',
      base: join(directory, 'rootfs'),
    } as const;
    const attach = (size: number) =>
      here.desired({ devices: [{ ...drive, isReadOnly: false, isShared: false, sizeBytes: size * mib }] });
    await attach(4);
    disk.grow();
    await attach(8);
    await use('-d data', 'write -P 66 7M 1M');
    assert.match(readFileSync(disk.file, 'latin1').slice(7 * mib), /^B+$/);
    assert.equal(run(diskProgram, 'locked', disk.device), 'busy');
    await here.desired();
    assert.equal(run(diskProgram, 'locked', disk.device), '');
  });

  it('uses io_uring under its sandbox for a disk that is a file, where the kernel allows that', async () => {
    const rootfs = join(here.host.dataDir, 'ext4', 'rootfs');
    const script = 'truncate -s 16M $0.img && mkfs.ext4 -q $0.img && mount -m -o loop $0.img $0 && mkdir $1';
    here.host.run('sh', '-c', script, dirname(rootfs), rootfs);
    await here.desired({ rootfs });
    await use('root', 'write -P 68 0 1M');
    const words = readFileSync(`/proc/${(await here.observe())?.pid}/cmdline`, 'latin1');
    assert.equal(words.includes('aio=io_uring'), run('sysctl', '-en', 'kernel.io_uring_disabled') < '1');
    assert.equal(here.host.run('head', '-c', '4', join(rootfs, 'root.img')), 'DDDD');
  });

  for (const [title, isSourceRaw] of [
    ['from a smaller file', false],
    ['from a device', true],
  ] as const) {
    it(`moves live to a device ${title}`, async () => {
      await using _ = isSourceRaw ? await giveRawDisk(dirname(here.rootfs)) : undefined;
      await using disk = await giveRawDisk(dirname(there.rootfs));
      await here.desired();
      await use('root', 'write -P 67 0 2M');
      await there.desired({}, { isRunning: false });
      const open: LiveMigrationSource['open'] = (answers, until) =>
        memoryOf(here).send(name, { answers, limits: readLiveLimits() }, until);
      await memoryOf(there).receive(name, { open, report: () => undefined }, signal);
      assert.match(readFileSync(disk.file, 'latin1'), /^C{2097152}\0+$/);
      await here.remove();
      await there.desired();
      assert.equal(await there.readStatus(), 'running');
      const nodes = await there.monitor.list('query-named-block-nodes', { flat: true }, signal);
      assert(!nodes.some((node) => node['node-name'] === 'root-window'));
    });
  }
});
