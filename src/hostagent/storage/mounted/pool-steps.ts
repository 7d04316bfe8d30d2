import { dirname, join } from 'node:path';
import { HostError } from '../../exec/host-error.ts';
import { namePartlyReceivedEntry } from '../transfer/transfer-entries.ts';
import { classifyPoolEntries, temporaryEntryPrefix, imagePrefix } from '../content/tree-entries.ts';
import type { ListingFreshness, PoolObservation } from '../driver.ts';
import { ownerOfRawDisk } from '../raw/raw-device.ts';
import {
  nameTemporaryDisk,
  nameUnpackScratchDisk,
  nameReplacementDisk,
  volumeOrImageOfDisk,
} from './disk-names.ts';
import { removeDiskIfExists, withVolumeLockNoRecovery } from './temporary-disks.ts';
import { listPossiblyMappedDisks, listMounted, removeDirectory, unmount } from './mounts.ts';
import { directoryOf, type PoolCallContext, type LockedVolumeContext } from './pool-call-context.ts';

export async function observePool(
  work: PoolCallContext,
  freshness?: ListingFreshness,
): Promise<PoolObservation> {
  const { attached, fileSystems, pool, signal } = work;
  const { mark, disks, hasLeftovers = false } = await fileSystems.list(pool, signal, freshness);
  if (mark !== pool.uid) {
    const nothing = { volumes: [], snapshots: [], images: [], hasLeftovers: false };
    return { exists: false, ...nothing, ...(mark === undefined ? {} : { occupant: mark }) };
  }
  const names = disks.map(({ name }) => countAs(name));
  const { volumes, ...others } = classifyPoolEntries([...new Set(names)].toSorted());
  const mounted = await listMounted(work);
  const severed = disks.filter(({ isSevered }) => isSevered === true).map(({ name }) => name);
  return {
    exists: true,
    ...others,
    volumes: volumes.map((name) => ({
      name,
      rootfs: join(directoryOf(work, name), 'rootfs'),
      ...(mounted.has(name) && attached.has(directoryOf(work, name)) ? {} : { isDetached: true }),
      ...(severed.includes(name) ? { isDetached: true, isSevered: true } : {}),
    })),
    hasLeftovers: hasLeftovers || (await findUntidy({ ...work, disks })).length > 0,
  };
}

/** Returns a disk's listed name. An unpaired raw disk is listed as part of its volume or image, and is deleted with it. */
function countAs(name: string): string {
  const owner = ownerOfRawDisk(name);
  const subject = volumeOrImageOfDisk(owner ?? name);
  if (owner !== undefined)
    return subject.startsWith(imagePrefix) ? subject : namePartlyReceivedEntry(subject);
  return name === nameReplacementDisk(subject) ? subject : name;
}

export async function removeLeftovers(work: PoolCallContext): Promise<void> {
  const { fileSystems, pool, signal } = work;
  const { mark, disks } = await fileSystems.list(pool, signal);
  if (mark !== pool.uid) return;
  for (const subject of await findUntidy({ ...work, disks })) {
    await withVolumeLockNoRecovery(work, subject, async (turn) => {
      for (const name of await listUnread(turn))
        if (volumeOrImageOfDisk(name) === subject) await unmount(turn, name);
      await removeDiskIfExists(turn, nameTemporaryDisk(pool, subject));
      await removeDiskIfExists(turn, nameUnpackScratchDisk(pool, subject));
    });
  }
  await fileSystems.apply(pool, { action: 'removeLeftovers' }, signal);
}

/** Returns the idle volumes and images for which this member has left an unfinished disk or a mount. */
async function findUntidy(turn: LockedVolumeContext): Promise<readonly string[]> {
  const drafts = turn.disks
    .map(({ name }) => name)
    .filter((name) => name.startsWith(nameTemporaryDisk(turn.pool, '')));
  const subjects = new Set([...drafts, ...(await listUnread(turn))].map(volumeOrImageOfDisk));
  return [...subjects].filter((subject) => !turn.turns.isTaken(directoryOf(turn, subject)));
}

async function listUnread(work: PoolCallContext): Promise<readonly string[]> {
  return (await listPossiblyMappedDisks(work)).filter(
    (name) => name !== volumeOrImageOfDisk(name) && !work.readers.has(directoryOf(work, name)),
  );
}

export async function closePool(work: PoolCallContext): Promise<void> {
  const { fileSystems, pool, signal } = work;
  await letGo({ ...work, disks: await listOwn(work) });
  await fileSystems.apply(pool, { action: 'closePool' }, signal);
}

export async function deletePool(work: PoolCallContext): Promise<void> {
  const { fileSystems, pool, signal } = work;
  await fileSystems.apply(pool, { action: 'openPool' }, signal);
  const turn = { ...work, disks: await listOwn(work) };
  const names = turn.disks.map(({ name }) => name);
  const kept = names.filter(
    (name) => !name.startsWith(temporaryEntryPrefix) && !name.startsWith(imagePrefix),
  );
  if (kept.length > 0)
    throw new HostError('InUse', `deleting pool ${pool.name}: it contains ${kept.slice(0, 5).join(', ')}`);
  for (const name of names) await removeDiskIfExists(turn, name);
  await letGo(turn);
  await fileSystems.apply(pool, { action: 'deletePool' }, signal);
}

async function listOwn({
  fileSystems,
  pool,
  signal,
}: PoolCallContext): Promise<LockedVolumeContext['disks']> {
  const { mark, disks } = await fileSystems.list(pool, signal);
  return mark === pool.uid ? disks : [];
}

async function letGo(turn: LockedVolumeContext): Promise<void> {
  for (const name of await listPossiblyMappedDisks(turn)) await unmount(turn, name);
  await removeDirectory(directoryOf(turn));
  // A failure to remove the parent directory is ignored, because the backend may keep its own files there.
  await removeDirectory(dirname(directoryOf(turn))).catch(() => undefined);
}
