import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { LxdSnapshot } from '../lxd/lxd-objects.ts';
import { mapNames } from '../lxd/map-name.ts';

export interface FittedSnapshot {
  /** There, and here. */
  readonly was: string;
  readonly name: string;
  readonly description: string | undefined;
  readonly expiresAt: string | undefined;
}

/** What has expired since the backup was made would be deleted at once, and may be why somebody imports it. */
export function fitSnapshots(known: readonly LxdSnapshot[], nowMs: number) {
  const names = mapNames(
    'snapshot',
    known.map(({ name }) => name),
  );
  const notes: string[] = [];
  const snapshots = known.map(({ name: was, description, created_at, expires_at }): FittedSnapshot => {
    const name = names.get(was) ?? was;
    const [takenMs, endMs] = [readTime(created_at), readTime(expires_at)];
    const isOver = endMs !== undefined && endMs < nowMs + soonMs;
    if (name !== was) notes.push(`Snapshot ${was} is called ${name} here`);
    if (isOver) notes.push(`Snapshot ${name} was to expire at ${formatTimestamp(endMs)}, and is kept`);
    return {
      was,
      name,
      description:
        description || (takenMs === undefined ? undefined : `Taken at ${formatTimestamp(takenMs)}`),
      expiresAt: endMs === undefined || isOver ? undefined : formatTimestamp(endMs),
    };
  });
  return { snapshots, notes };
}

/** It has to outlive the import. */
const soonMs = 3_600_000;

/** Go writes "never" as the year 1. */
function readTime(text: string | null | undefined): number | undefined {
  const ms = Date.parse(text ?? '');
  return ms > 0 && ms < Date.UTC(10_000, 0) ? ms : undefined;
}
