import { join } from 'node:path';
import { sayBytes } from '../../../api/formats/quantity.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { roomForDisk, type DiskRoom } from '../room-for-disk.ts';
import { readMark, sharedIds } from '../content/tree-owners.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import { clone, withDraft } from './drafts.ts';
import type { FixedSizes } from './file-systems.ts';
import type { Shape } from './fill-disk.ts';
import { attach, unmount } from './mounts.ts';
import { findDisk, folderOf, look, requireDisk, type PoolWork, type Turn } from './pool-work.ts';
import { nameSuccessor } from './disk-names.ts';

/** Of one that is mounted. */
export async function readShape(work: PoolWork, disk: Disk): Promise<Required<Shape>> {
  const {
    fileSystems: { room },
    pool,
    signal,
  } = work;
  const { base, count } = await readMark(work.files, folderOf(work, disk.name), signal);
  const sizeBytes = room.kind === 'sizes' ? await room.read(pool, disk, signal) : undefined;
  return {
    isShared: base === sharedIds.base,
    idCount: count > sharedIds.count ? count : undefined,
    sizeBytes,
  };
}

/** One that cannot be without a size keeps what it has when none is asked for. */
export async function limitVolume(turn: Turn, name: string, sizeBytes: number | undefined): Promise<void> {
  const {
    fileSystems: { room },
    pool,
    signal,
  } = turn;
  const disk = requireDisk(turn, name);
  if (room.kind === 'quotas') return room.limit(pool, disk, sizeBytes, signal);
  if (sizeBytes === undefined) return;
  await attach(turn, name);
  await resize(turn, room, disk, () => room.choose(pool, sizeBytes));
}

/** Of one that is attached. What cannot be done in use is done to a copy, which then takes its place. */
async function resize(
  turn: Turn,
  room: FixedSizes,
  disk: Disk,
  choose: (hadBytes: number) => number,
): Promise<void> {
  const { pool, signal } = turn;
  const { name } = disk;
  const had = await room.read(pool, disk, signal);
  const wanted = choose(had);
  if (had === wanted || (had < wanted && (await room.grow(pool, disk, wanted, signal)))) return;
  try {
    await unmount(turn, name);
    await withDraft(turn, name, async (draft) => {
      const copy = await clone(turn, disk, draft);
      await room.resize(pool, copy, wanted, signal);
      return copy;
    });
  } catch (error) {
    if (!isHostError(error, 'Busy')) throw error;
    const doing = `resizing a volume from ${sayBytes(had)} to ${sayBytes(wanted)}`;
    throw new HostError(
      'Busy',
      `${doing}: in pool ${pool.name}, this waits until no running instance uses it`,
    );
  } finally {
    const now = await look(turn);
    // What is written to one that has a successor would be lost.
    if (findDisk(now, nameSuccessor(name)) === undefined) await attach(now, name);
  }
}

/** Answers its folder. A larger disk than is asked for, as an image may bring, gets no room: nobody has counted that. */
export async function makeRoom(turn: Turn, name: string, wanted: DiskRoom): Promise<string> {
  const {
    files,
    fileSystems: { room },
    pool,
    signal,
  } = turn;
  const folder = await attach(turn, name);
  if (room.kind === 'quotas') return folder;
  const search = [join(folder, 'rootfs'), '-maxdepth', '1', '-name', machineDiskFile, '-printf', '%s'];
  const diskBytes = Number(await files.run('find', search, signal));
  await resize(turn, room, requireDisk(turn, name), (had) => {
    const sizeBytes = Math.max(had, room.choose(pool, roomForDisk(wanted)));
    if (roomForDisk({ diskBytes }) <= sizeBytes) return sizeBytes;
    throw new HostError(
      'NoSpace',
      `resizing for a disk of ${sayBytes(wanted.diskBytes)}: it has ${sayBytes(diskBytes)} and cannot shrink; set at least that size`,
    );
  });
  return folder;
}
