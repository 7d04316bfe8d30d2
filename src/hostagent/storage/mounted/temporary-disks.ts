import { withUndoOnFailure } from '../../exec/undo-stack.ts';
import type { CloneOptions, Disk } from '../block/block-devices.ts';
import { nameRawDisk } from '../raw/raw-device.ts';
import { nameTemporaryDisk, nameReplacementDisk, volumeOrImageOfDisk } from './disk-names.ts';
import { flush, unmount, unmountForRemoval } from './mounts.ts';
import {
  findDisk,
  directoryOf,
  listPoolDisks,
  withoutCancellation,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';

/** Serializes the tasks on a volume or an image, and first finishes any interrupted replacement of its disk. */
export function withVolumeLock<T>(
  work: PoolCallContext,
  subject: string,
  task: (turn: LockedVolumeContext) => Promise<T>,
): Promise<T> {
  return withVolumeLockNoRecovery(work, subject, async (turn) =>
    task((await succeed(turn, subject)) ? await listPoolDisks(work) : turn),
  );
}

/**
 * Like `withVolumeLock`, but does not finish an interrupted replacement. Use it to release a volume that another member may
 * own by now. That member may be replacing the volume, and if both finished the replacement, the later one would
 * delete the new disk as the old.
 */
export function withVolumeLockNoRecovery<T>(
  work: PoolCallContext,
  subject: string,
  task: (turn: LockedVolumeContext) => Promise<T>,
): Promise<T> {
  return work.turns.take(directoryOf(work, subject), work.signal, async () =>
    task(await listPoolDisks(work)),
  );
}

/** Builds a disk under a temporary name (a draft), then renames it to `name`, replacing any disk of that name. */
export async function withTemporaryDisk(
  turn: LockedVolumeContext,
  name: string,
  make: (draft: string) => Promise<Disk>,
): Promise<void> {
  const draft = nameTemporaryDisk(turn.pool, volumeOrImageOfDisk(name));
  await removeDiskIfExists(turn, draft);
  await withUndoOnFailure(async (revert) => {
    revert.add(async () => removeDiskIfExists(await listPoolDisks(withoutCancellation(turn)), draft));
    await commitTemporaryDisk(turn, await make(draft), name);
  });
}

export async function commitTemporaryDisk(
  turn: LockedVolumeContext,
  draft: Disk,
  name: string,
): Promise<void> {
  const former = findDisk(turn, name);
  const { keepAs } = turn;
  await unmount(turn, draft.name, draft);
  await unmount(turn, name);
  if (former !== undefined && keepAs !== undefined && findDisk(turn, keepAs) === undefined) {
    turn.signal.throwIfAborted();
    // The old disk must be kept, so the draft does not become a successor (a pending replacement): after a crash, any step
    // that finds a successor deletes the old disk.
    await turn.fileSystems.rename(turn.pool, former, keepAs, withoutCancellation(turn).signal);
    return commitTemporaryDisk(
      { ...(await listPoolDisks(withoutCancellation(turn))), keepAs: undefined },
      draft,
      name,
    );
  }
  const isTaken = former !== undefined;
  const next = isTaken ? nameReplacementDisk(name) : name;
  // An earlier attempt may have renamed only the draft's raw disk, which is removed here.
  const stale = findDisk(turn, nameRawDisk(next));
  if (stale !== undefined) await turn.fileSystems.remove(turn.pool, stale, turn.signal);
  turn.signal.throwIfAborted();
  // The rename cannot be cancelled, because the reported result must match the pool's state.
  await turn.fileSystems.rename(turn.pool, draft, next, withoutCancellation(turn).signal);
  if (isTaken) await succeed(await listPoolDisks(turn), name);
}

/** Creates an unchanged clone with this name. A backend with atomic clones needs no draft for it. */
export async function createNamedClone(
  turn: LockedVolumeContext,
  from: Disk,
  name: string,
  how?: CloneOptions,
): Promise<void> {
  const isTaken = findDisk(turn, name) !== undefined;
  const next = isTaken ? nameReplacementDisk(name) : name;
  const hasRawDisk = (from.raw ?? findDisk(turn, nameRawDisk(next))) !== undefined;
  if (
    hasRawDisk ||
    turn.keepAs !== undefined ||
    turn.fileSystems.areClonesAtomic?.(turn.pool, { isReplacement: isTaken }) !== true
  )
    return withTemporaryDisk(turn, name, (draft) => clone(turn, from, draft, how));
  await removeDiskIfExists(turn, nameTemporaryDisk(turn.pool, volumeOrImageOfDisk(name)));
  // Unmounts the volume before cloning, because the clone that replaces it counts as the volume at once.
  await unmountForRemoval(turn, name);
  await clone(turn, from, next, how);
  if (isTaken) await succeed(await listPoolDisks(turn), name);
}

/** Replaces the volume with its successor, the complete disk that waits for its name. Returns false if there is no successor. */
async function succeed(turn: LockedVolumeContext, volume: string): Promise<boolean> {
  const successor = findDisk(turn, nameReplacementDisk(volume));
  if (successor === undefined) return false;
  await removeDiskIfExists(turn, volume);
  await turn.fileSystems.rename(turn.pool, successor, volume, turn.signal);
  return true;
}

/** Succeeds if the disk does not exist. */
export async function removeDiskIfExists(turn: LockedVolumeContext, name: string): Promise<void> {
  await unmountForRemoval(turn, name);
  const disk = findDisk(turn, name);
  if (disk !== undefined) await turn.fileSystems.remove(turn.pool, disk, turn.signal);
}

/** Flushes the file system first. It is not frozen, because it would stay frozen if this process exited. */
export async function clone(
  work: PoolCallContext,
  from: Disk,
  name: string,
  how?: CloneOptions,
): Promise<Disk> {
  await flush(work, from.name);
  return work.fileSystems.clone(work.pool, from, name, work.signal, how);
}
