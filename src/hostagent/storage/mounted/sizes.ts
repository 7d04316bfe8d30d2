import { join } from 'node:path';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { growRawDisk, readRawBytes } from '../raw/raw-disks.ts';
import {
  fileSystemSizeForRawDisk,
  fileSystemSizeForDiskFile,
  type DiskSpace,
} from '../file-system-size-for-disk-file.ts';
import { readRecordedIdMap, sharedVolumeIdMap } from '../content/tree-owners.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import { clone, withTemporaryDisk } from './temporary-disks.ts';
import type { FixedSizeOperations } from './file-system-backend.ts';
import type { VolumeShape } from './fill-disk.ts';
import { attach, unmount } from './mounts.ts';
import {
  findDisk,
  directoryOf,
  listPoolDisks,
  requireDisk,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';
import { nameReplacementDisk } from './disk-names.ts';

/** Measures a disk, which must be mounted. */
export async function measureVolumeShape(work: PoolCallContext, disk: Disk): Promise<Required<VolumeShape>> {
  const {
    fileSystems: { capacity },
    pool,
    signal,
  } = work;
  const { base, count } = await readRecordedIdMap(work.files, directoryOf(work, disk.name), signal);
  const ownBytes = capacity.kind === 'sizes' ? await capacity.read(pool, disk, signal) : undefined;
  const diskBytes = disk.raw && (await readRawBytes(work, disk.raw));
  return {
    isShared: base === sharedVolumeIdMap.base,
    idCount: count > sharedVolumeIdMap.count ? count : undefined,
    // The size that the volume needs if its disk is stored as a file.
    sizeBytes:
      ownBytes === undefined || diskBytes === undefined
        ? ownBytes
        : ownBytes + fileSystemSizeForDiskFile({ diskBytes }),
    disk: diskBytes === undefined ? undefined : { diskBytes },
  };
}

/** A backend with fixed sizes keeps the current size if none is requested. */
export async function setVolumeSizeLimit(
  turn: LockedVolumeContext,
  name: string,
  sizeBytes: number | undefined,
): Promise<void> {
  const {
    fileSystems: { capacity },
    pool,
    signal,
  } = turn;
  const disk = requireDisk(turn, name);
  if (capacity.kind === 'quotas') return capacity.limit(pool, disk, sizeBytes, signal);
  if (sizeBytes === undefined) return;
  await attach(turn, name);
  await resize(turn, capacity, disk, () => capacity.choose(pool, sizeBytes));
}

/** Resizes an attached volume. If that is impossible while it is mounted, a copy is resized and then replaces it. */
async function resize(
  turn: LockedVolumeContext,
  capacity: FixedSizeOperations,
  disk: Disk,
  choose: (hadBytes: number) => number,
): Promise<void> {
  const { pool, signal } = turn;
  const { name } = disk;
  const had = await capacity.read(pool, disk, signal);
  const wanted = choose(had);
  if (had === wanted || (had < wanted && (await capacity.grow(pool, disk, wanted, signal)))) return;
  try {
    await unmount(turn, name);
    await withTemporaryDisk(turn, name, async (draft) => {
      const copy = await clone(turn, disk, draft);
      await capacity.resize(pool, copy, wanted, signal);
      return copy;
    });
  } catch (error) {
    if (!isHostError(error, 'Busy')) throw error;
    const doing = `resizing a volume from ${humanizeBytes(had)} to ${humanizeBytes(wanted)}`;
    throw new HostError(
      'Busy',
      `${doing}: in pool ${pool.name}, this waits until no running instance uses it`,
    );
  } finally {
    const now = await listPoolDisks(turn);
    // A volume whose replacement is already complete is not attached again, because writes to the old disk would be lost.
    if (findDisk(now, nameReplacementDisk(name)) === undefined) await attach(now, name);
  }
}

/** Grows the volume to fit `wanted`, and returns its directory. Throws if its disk file needs more: no quota counted that. */
export async function ensureSpace(
  turn: LockedVolumeContext,
  name: string,
  wanted: DiskSpace,
): Promise<string> {
  const {
    files,
    fileSystems: { capacity },
    pool,
    signal,
  } = turn;
  const directory = await attach(turn, name);
  const disk = requireDisk(turn, name);
  if (disk.raw !== undefined) await growRawDisk(turn, disk.raw, wanted.diskBytes);
  if (capacity.kind === 'quotas') return directory;
  if (disk.raw !== undefined) {
    await resize(turn, capacity, disk, (had) =>
      Math.max(had, capacity.choose(pool, fileSystemSizeForRawDisk(wanted))),
    );
    return directory;
  }
  const search = [join(directory, 'rootfs'), '-maxdepth', '1', '-name', machineDiskFile, '-printf', '%s'];
  const diskBytes = Number(await files.run('find', search, signal));
  await resize(turn, capacity, disk, (had) => {
    const sizeBytes = Math.max(had, capacity.choose(pool, fileSystemSizeForDiskFile(wanted)));
    if (fileSystemSizeForDiskFile({ diskBytes }) <= sizeBytes) return sizeBytes;
    throw new HostError(
      'NoSpace',
      `resizing for a disk of ${humanizeBytes(wanted.diskBytes)}: it has ${humanizeBytes(diskBytes)} and cannot shrink; set at least that size`,
    );
  });
  return directory;
}
