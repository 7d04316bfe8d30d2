import { dropPastExpiry, readTime } from '../../api/formats/export-index.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { LxdSnapshot } from '../../lxd/lxd-objects.ts';
import { mapNames } from '../../lxd/map-name.ts';

export interface AdaptedSnapshot {
  /** The snapshot's original name and its new one. */
  readonly was: string;
  readonly name: string;
  readonly description: string | undefined;
  readonly expiresAt: string | undefined;
}

export function adaptImportedSnapshots(known: readonly LxdSnapshot[], nowMs: number) {
  const names = mapNames(
    'snapshot',
    known.map(({ name }) => name),
  );
  const notes: string[] = [];
  const snapshots = known.map(({ name: was, description, created_at, expires_at }): AdaptedSnapshot => {
    const name = names.get(was) ?? was;
    const takenMs = readTime(created_at);
    const { expiresAt, note } = dropPastExpiry(name, expires_at, nowMs);
    if (name !== was) notes.push(`Snapshot ${was} renamed to ${name}`);
    if (note !== undefined) notes.push(note);
    return {
      was,
      name,
      description:
        description || (takenMs === undefined ? undefined : `Taken at ${formatTimestamp(takenMs)}`),
      expiresAt,
    };
  });
  return { snapshots, notes };
}
