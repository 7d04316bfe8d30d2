import { withRevert } from '../../exec/revert.ts';
import type { Cloning, Disk } from '../block/block-devices.ts';
import { nameRawDisk } from '../raw/raw-device.ts';
import { nameDraft, nameSuccessor, subjectOf } from './disk-names.ts';
import { flush, unmount, unmountForRemoval } from './mounts.ts';
import { findDisk, directoryOf, look, regardless, type PoolWork, type Turn } from './pool-work.ts';

/** One task at a time works on a volume or an image, and none finds it half replaced. */
export function inTurn<T>(work: PoolWork, subject: string, task: (turn: Turn) => Promise<T>): Promise<T> {
  return inTurnAsFound(work, subject, async (turn) =>
    task((await succeed(turn, subject)) ? await look(work) : turn),
  );
}

/**
 * For letting go of a volume that may be another member's by now. That one may be replacing it at this moment: of two who
 * finish a replacement, the later would delete the new disk for the old.
 */
export function inTurnAsFound<T>(
  work: PoolWork,
  subject: string,
  task: (turn: Turn) => Promise<T>,
): Promise<T> {
  return work.turns.take(directoryOf(work, subject), work.signal, async () => task(await look(work)));
}

/** Works under another name, so that what has this one is whole. What had it until then is replaced. */
export async function withDraft(
  turn: Turn,
  name: string,
  make: (draft: string) => Promise<Disk>,
): Promise<void> {
  const draft = nameDraft(turn.pool, subjectOf(name));
  await discard(turn, draft);
  await withRevert(async (revert) => {
    revert.add(async () => discard(await look(regardless(turn)), draft));
    await place(turn, await make(draft), name);
  });
}

export async function place(turn: Turn, draft: Disk, name: string): Promise<void> {
  const isTaken = findDisk(turn, name) !== undefined;
  await unmount(turn, draft.name, draft);
  await unmount(turn, name);
  const next = isTaken ? nameSuccessor(name) : name;
  // An earlier attempt may have renamed only its raw disk.
  const stale = findDisk(turn, nameRawDisk(next));
  if (stale !== undefined) await turn.fileSystems.remove(turn.pool, stale, turn.signal);
  turn.signal.throwIfAborted();
  // Not called off halfway: the answer and the pool have to agree.
  await turn.fileSystems.rename(turn.pool, draft, next, regardless(turn).signal);
  if (isTaken) await succeed(await look(turn), name);
}

/** Gives the name to an unchanged clone. One that is complete as soon as it exists needs no draft. */
export async function placeClone(turn: Turn, from: Disk, name: string, how?: Cloning): Promise<void> {
  const isTaken = findDisk(turn, name) !== undefined;
  const next = isTaken ? nameSuccessor(name) : name;
  const hasRawDisk = (from.raw ?? findDisk(turn, nameRawDisk(next))) !== undefined;
  if (hasRawDisk || turn.fileSystems.areClonesAtomic?.(turn.pool, { isReplacement: isTaken }) !== true)
    return withDraft(turn, name, (draft) => clone(turn, from, draft, how));
  await discard(turn, nameDraft(turn.pool, subjectOf(name)));
  // First, because a successor counts as the volume, which must not be in use by then.
  await unmountForRemoval(turn, name);
  await clone(turn, from, next, how);
  if (isTaken) await succeed(await look(turn), name);
}

/** False where the volume has no successor. */
async function succeed(turn: Turn, volume: string): Promise<boolean> {
  const successor = findDisk(turn, nameSuccessor(volume));
  if (successor === undefined) return false;
  await discard(turn, volume);
  await turn.fileSystems.rename(turn.pool, successor, volume, turn.signal);
  return true;
}

/** Also of what is not there. */
export async function discard(turn: Turn, name: string): Promise<void> {
  await unmountForRemoval(turn, name);
  const disk = findDisk(turn, name);
  if (disk !== undefined) await turn.fileSystems.remove(turn.pool, disk, turn.signal);
}

/** With all that was written to it. It is not frozen for that: nobody would thaw it if this process ended. */
export async function clone(work: PoolWork, from: Disk, name: string, how?: Cloning): Promise<Disk> {
  await flush(work, from.name);
  return work.fileSystems.clone(work.pool, from, name, work.signal, how);
}
