import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { isTrue } from '../../api/conditions.ts';
import { transferLabel } from '../../api/link/replica.ts';
import { selectSnapshots } from '../../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../api/storage/snapshot-source.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/** Marks a Snapshot of a disk that a transfer has overwritten. That snapshot is not transferred. */
export const overwrittenLabel = 'muster.dev/overwritten';

export function digestOf(...words: readonly (string | undefined)[]): string {
  return sha256Hex(JSON.stringify(words)).slice(0, 12);
}

export function nameTransferSnapshot({ kind, name }: SnapshotOf, own: string): string {
  return kind === 'Instance' ? `${name}.${own}` : nameVolumeSnapshot(name, own);
}

/** Returns the manual and scheduled snapshots, oldest first, without those that are broken, expired or being deleted. */
export function listTransferableSnapshots(
  all: readonly Snapshot[],
  of: SnapshotOf,
  nowMs: number,
): readonly Snapshot[] {
  return selectSnapshots(all, of.kind).filter(
    ({ metadata: { labels = {}, deletionTimestamp }, spec, status }) =>
      spec.of.name === of.name &&
      deletionTimestamp === undefined &&
      labels[transferLabel] === undefined &&
      (status?.takenAt === undefined || isTrue(status, 'Ready')) &&
      !(Date.parse(spec.expiresAt ?? '') <= nowMs),
  );
}

/** `web.before` of `web` becomes `shop.before` of `shop`. */
export function renameSnapshot(name: string, original: SnapshotOf, copy: SnapshotOf): string {
  if (original.name === copy.name) return name;
  const prefix = nameTransferSnapshot(original, '');
  return nameTransferSnapshot(copy, name.startsWith(prefix) ? name.slice(prefix.length) : name);
}

/** Whether one is a copy of the other, as after a failback, or both are copies of the same snapshot. */
export function hasSameContent(one: Snapshot, other: Snapshot): boolean {
  const identify = ({ metadata, spec }: Snapshot) =>
    [metadata.uid, spec.from?.uid].filter((uid) => uid !== undefined);
  return identify(one).some((uid) => identify(other).includes(uid));
}

/**
 * Names a snapshot's copy. It gets a stable suffix if other content has the name: the snapshot that it has replaced, or one that
 * collides with it (`a` and `web.a` both give `shop.a`).
 */
export function nameSnapshotCopy(original: Snapshot, wanted: string, copies: readonly Snapshot[]): string {
  const isTaken = copies.some(({ metadata }) => metadata.name === wanted);
  return (
    copies.find((copy) => hasSameContent(copy, original))?.metadata.name ??
    (isTaken ? `${wanted}-${digestOf(original.metadata.uid)}` : wanted)
  );
}
