import { constants } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { systemClock } from '../../base/clock.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError } from '../exec/host-error.ts';
import { createPoolFiles } from './pool-files.ts';
import { zeroDiskHeader } from './backing-store.ts';

/** A device in the output of `lsblk --json`. */
export interface BlockDevice {
  readonly path: string;
  readonly type: string;
  readonly size: number;
  readonly ro: boolean;
  readonly rm: boolean;
  readonly tran: string | null;
  readonly model: string | null;
  readonly serial: string | null;
  /** The kernel name of a partition's parent disk. */
  readonly pkname: string | null;
}

/** Devices that are not offered for storage: zvols, RBD and NBD devices, RAM disks, and CD and floppy drives. */
const madeUp = /^\/dev\/(zd|rbd|nbd|zram|ram|sr|fd)\d/;
const readMs = 10_000;
const wipeMs = 60_000;
const probeAttempts = 6;
const probePauseMs = 100;
const label = /^bluestore block device\n([0-9a-f-]{36})\n/;
/** The offsets, in GiB, of Ceph 19's spare OSD labels. A wipe must erase them too, or Ceph would still recognize the disk. */
const labelCopies = [1, 10, 100, 1_000];

export async function listDevices(
  commands: CommandRunner,
  signal: AbortSignal,
): Promise<readonly BlockDevice[]> {
  const args = ['--json', '--list', '--bytes', '--output', 'PATH,TYPE,SIZE,RO,RM,TRAN,MODEL,SERIAL,PKNAME'];
  const text = await commands.run({ program: 'lsblk', args }, signal);
  const { blockdevices = [] } = JSON.parse(text || '{}') as { blockdevices?: BlockDevice[] }; // lsblk's documented output
  const all = new Map(
    blockdevices.filter(({ path, size }) => size > 0 && !madeUp.test(path)).map((one) => [one.path, one]),
  );
  // In a container, the kernel also lists disks that have no device node there.
  const found = await Promise.all(all.values().map(async (one) => ((await isDevice(one.path)) ? [one] : [])));
  return found.flat();
}

/** Whether the disk, or one of its partitions, is mounted or held by another device. */
export async function isBusy(path: string): Promise<boolean> {
  // The probe itself claims the disk for a moment, so a concurrent probe would take a free disk for a busy one.
  for (let attempt = 1; await isOpenExclusively(path); attempt += 1) {
    if (attempt === probeAttempts) return true;
    await systemClock.sleep(probePauseMs);
  }
  return false;
}

/** Whether a process or the kernel has the disk open exclusively at this moment. */
export async function isOpenExclusively(path: string): Promise<boolean> {
  if (!(await isDevice(path))) throw new HostError('NotFound', `this member has no disk ${path}`);
  try {
    await (await open(path, constants.O_RDONLY | constants.O_EXCL | constants.O_NONBLOCK)).close();
    return false;
  } catch (error) {
    if (systemCodeOf(error) === 'EBUSY') return true;
    throw error;
  }
}

/** Returns the UUID of the OSD on the disk, or undefined if it has none or cannot be read. */
export async function readOsdLabel(
  commands: CommandRunner,
  path: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  // Uses direct I/O, because the page cache still has the contents of a disk that has failed.
  const args = [`if=${path}`, 'bs=4096', 'count=1', 'iflag=direct', 'status=none'];
  const start = await commands.run({ program: 'dd', args, timeoutMs: readMs }, signal).catch(() => '');
  signal.throwIfAborted();
  return label.exec(start)?.[1];
}

/** Erases the signatures, so that pools, Ceph and the kernel see an empty disk. The data itself is not overwritten. */
export async function wipeDisk(commands: CommandRunner, path: string, signal: AbortSignal): Promise<void> {
  if (await isBusy(path)) throw new HostError('InUse', `wiping ${path}: it is in use`);
  const run = (program: string, ...args: readonly string[]) =>
    commands.run({ program, args, timeoutMs: wipeMs }, signal);
  const bytes = Number(await run('blockdev', '--getsize64', path));
  const zeros = [
    'if=/dev/zero',
    `of=${path}`,
    'bs=4096',
    'count=1',
    'conv=fsync,nocreat,notrunc',
    'status=none',
  ];
  for (const at of labelCopies.map((count) => count * 1024 ** 3).filter((one) => one + 4_096 <= bytes))
    await run('dd', ...zeros, `seek=${at / 4_096}`);
  await run('wipefs', '--all', path);
  await zeroDiskHeader(createPoolFiles(commands), path, signal);
}

async function isDevice(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isBlockDevice() === true;
}
