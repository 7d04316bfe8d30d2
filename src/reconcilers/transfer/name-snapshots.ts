import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { isTrue } from '../../api/conditions.ts';
import { transferLabel } from '../../api/link/replica.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../api/storage/snapshot-source.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/** On a Snapshot of what a transfer has overwritten. It stays where it is. */
export const overwrittenLabel = 'muster.dev/overwritten';

export function digestOf(...words: readonly (string | undefined)[]): string {
  return sha256Hex(JSON.stringify(words)).slice(0, 12);
}

export function nameOwnSnapshot({ kind, name }: SnapshotOf, own: string): string {
  return kind === 'Instance' ? `${name}.${own}` : nameVolumeSnapshot(name, own);
}

/** Those that people and schedules have taken, as far as they are there and will be for a while. */
export function listHistory(all: readonly Snapshot[], of: SnapshotOf, nowMs: number): readonly Snapshot[] {
  return all.filter(
    ({ metadata: { labels = {}, deletionTimestamp }, spec, status }) =>
      spec.of.kind === of.kind &&
      spec.of.name === of.name &&
      deletionTimestamp === undefined &&
      [transferLabel, standbyLabel].every((label) => labels[label] === undefined) &&
      (status?.takenAt === undefined || isTrue(status, 'Ready')) &&
      !(Date.parse(spec.expiresAt ?? '') <= nowMs),
  );
}

/** `web.before` of `web` becomes `shop.before` of `shop`. So does `before`, unless `all` of the original have both. */
export function renameSnapshot(
  name: string,
  original: SnapshotOf,
  copy: SnapshotOf,
  all: ReadonlySet<string> = new Set(),
): string {
  if (original.name === copy.name) return name;
  const prefix = nameOwnSnapshot(original, '');
  if (name.startsWith(prefix)) return nameOwnSnapshot(copy, name.slice(prefix.length));
  return nameOwnSnapshot(copy, all.has(prefix + name) ? `${name}-${digestOf(name)}` : name);
}
