import { chmod, mkdir, realpath, rmdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { ignoreCodes } from '../../../base/system-code-of.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import type { Disk } from '../block/block-devices.ts';
import { setTreeOwner, readRecordedIdMap, sharedVolumeIdMap } from '../content/tree-owners.ts';
import { findRawDevice, unlinkRawDevice, isRawDisk, denyRawDeviceAccess } from '../raw/raw-device.ts';
import { mapRawDisk, requireRawDiskPresent, requireRawIdle, unmapRawDisk } from '../raw/raw-disks.ts';
import { readMounts } from '../../../base/read-mounts.ts';
import { volumeOrImageOfDisk } from './disk-names.ts';
import {
  findDisk,
  directoryOf,
  requireDisk,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';

export const flushTimeoutMs = 10 * 60_000;

/** Returns the names of the mounted disks. */
export async function listMounted(work: PoolCallContext): Promise<ReadonlySet<string>> {
  const parent = join(await realpath(work.directory), relative(work.directory, directoryOf(work)), '/');
  const directories = (await readMounts()).map(({ directory }) => directory);
  return new Set(directories.filter((one) => one.startsWith(parent)).map((one) => one.slice(parent.length)));
}

/** Lists the disks that may be mapped here, by their mount points: those are created before mapping and removed after it. */
export function listPossiblyMappedDisks(work: PoolCallContext): Promise<readonly string[]> {
  return listDirectory(directoryOf(work));
}

/** Returns the mount point. */
export async function mount(work: PoolCallContext, disk: Disk, { isTakeover = false } = {}): Promise<string> {
  const directory = directoryOf(work, disk.name);
  if (disk.isSevered === true) {
    await dropMount(work, disk.name);
    work.attached.delete(directory);
  }
  if (!(await listMounted(work)).has(disk.name)) await mountFileSystem(work, disk, isTakeover);
  if (disk.raw !== undefined) await mapRawDisk(work, disk.name, disk.raw, { isTakeover });
  return directory;
}

async function mountFileSystem(work: PoolCallContext, disk: Disk, isTakeover: boolean): Promise<void> {
  const directory = directoryOf(work, disk.name);
  await (disk.raw === undefined ? unlinkRawDevice : denyRawDeviceAccess)(directory);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  // Each container's root must be able to traverse these directories.
  for (const parent of [directoryOf(work), dirname(directoryOf(work))]) await chmod(parent, 0o711);
  await work.fileSystems.mount(work.pool, disk, { directory, isTakeover }, work.signal);
}

/**
 * Mounts the disk and gives it this host's IDs, because IDs are allocated per host, and a clone has those of its
 * origin. Only the directory's owner changes: files are stored with unshifted IDs.
 */
export async function mountWithLocalIdMap(
  work: PoolCallContext,
  disk: Disk,
  how?: { readonly isTakeover?: boolean },
): Promise<string> {
  const { files, ids, signal } = work;
  const directory = await mount(work, disk, how);
  const [{ base, count }] = await Promise.all([
    readRecordedIdMap(files, directory, signal),
    requireRawDiskPresent(work, disk),
  ]);
  const own =
    base === sharedVolumeIdMap.base
      ? sharedVolumeIdMap
      : await ids.take(volumeOrImageOfDisk(disk.name), count);
  if (own.base !== base) await setTreeOwner(files, own, directory, signal);
  return directory;
}

export async function attach(
  turn: LockedVolumeContext,
  volume: string,
  how?: { readonly isTakeover?: boolean },
): Promise<string> {
  const directory = await mountWithLocalIdMap(turn, requireDisk(turn, volume), how);
  turn.attached.set(directory, {});
  return directory;
}

/** Writes the mounted file system's pending data to its disk. */
export async function flush(work: PoolCallContext, name: string): Promise<void> {
  if ((await listMounted(work)).has(name))
    await work.files.run('sync', ['-f', '--', directoryOf(work, name)], work.signal, flushTimeoutMs);
}

/** Succeeds if the disk is not mounted, or is no longer in the pool. */
export function unmount(turn: LockedVolumeContext, name: string, disk = findDisk(turn, name)): Promise<void> {
  return release(turn, name, disk, 'unmap');
}

/** Like `unmount`, but leaves the disk mapped if its removal unmaps it anyway. */
export function unmountForRemoval(turn: LockedVolumeContext, name: string): Promise<void> {
  return release(turn, name, findDisk(turn, name), 'requireUnused');
}

async function release(
  turn: LockedVolumeContext,
  name: string,
  disk: Disk | undefined,
  last: 'requireUnused' | 'unmap',
): Promise<void> {
  const { attached, fileSystems, pool, signal } = turn;
  const directory = directoryOf(turn, name);
  const device = await findRawDevice(join(directory, 'rootfs'));
  // If another member has deleted the disk, its device may belong to another disk by now.
  if (device !== undefined && disk?.raw !== undefined) await requireRawIdle(turn, name, device);
  await dropMount(turn, name);
  attached.delete(directory);
  await unlinkRawDevice(directory);
  // The raw disk is unmapped first, because the file system's lock protects both disks and must be released last.
  if (disk?.raw !== undefined) await unmapRawDisk(turn, disk.raw);
  // A raw disk without a file system is unmapped as a raw disk, because it is a zvol even in a ZFS pool of datasets.
  if (disk !== undefined)
    await (isRawDisk(name)
      ? unmapRawDisk(turn, disk)
      : (fileSystems[last] ?? fileSystems.unmap)(pool, disk, signal));
  await removeDirectory(directory);
}

async function dropMount(work: PoolCallContext, name: string): Promise<void> {
  const { files, signal } = work;
  const directory = directoryOf(work, name);
  if (!(await listMounted(work)).has(name)) return;
  await files.run('umount', ['--', directory], signal, flushTimeoutMs).catch((cause: unknown) => {
    const isBusy = isHostError(cause) && cause.failed?.stderrTail.includes('busy') === true;
    throw isBusy ? new HostError('Busy', `unmounting ${directory}: it is in use`, { cause }) : cause;
  });
  // Mount namespaces that were created meanwhile have a copy of the mount. Removing the directory detaches those copies.
  await rmdir(directory);
  await mkdir(directory, { mode: 0o700 });
}

export async function removeDirectory(directory: string): Promise<void> {
  await rmdir(directory).catch(ignoreCodes('ENOENT'));
}
