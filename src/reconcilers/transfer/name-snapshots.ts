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

/** Names snapshots' copies. Two can collide (`a` and `web.a` both give `shop.a`); the second gets a stable hash suffix. */
export function createCopyNames(
  originals: readonly Snapshot[],
  copies: readonly Snapshot[],
): (original: Snapshot, wanted: string) => string {
  const uids = new Set(originals.map(({ metadata }) => metadata.uid));
  const living = copies.filter(({ spec: { from } }) => from !== undefined && uids.has(from.uid));
  const given = new Map(living.map(({ metadata, spec }) => [spec.from?.uid, metadata.name]));
  const taken = new Set(given.values());
  return ({ metadata: { name, uid } }, wanted) =>
    given.get(uid) ?? (taken.has(wanted) ? `${wanted}-${digestOf(name)}` : wanted);
}
