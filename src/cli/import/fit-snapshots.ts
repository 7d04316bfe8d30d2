import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { LxdSnapshot } from '../../lxd/lxd-objects.ts';
import { mapNames } from '../../lxd/map-name.ts';

export interface FittedSnapshot {
  /** The snapshot's original name and its new one. */
  readonly was: string;
  readonly name: string;
  readonly description: string | undefined;
  readonly expiresAt: string | undefined;
}

export function fitSnapshots(known: readonly LxdSnapshot[], nowMs: number) {
  const names = mapNames(
    'snapshot',
    known.map(({ name }) => name),
  );
  const notes: string[] = [];
  const snapshots = known.map(({ name: was, description, created_at, expires_at }): FittedSnapshot => {
    const name = names.get(was) ?? was;
    const takenMs = readTime(created_at);
    const { expiresAt, note } = fitExpiry(name, expires_at, nowMs);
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

/** Drops an expiry that has passed: the snapshot would be deleted at once, and may be the reason for the import. */
export function fitExpiry(
  name: string,
  expiry: string | null | undefined,
  nowMs: number,
): { readonly expiresAt?: string; readonly note?: string } {
  const endMs = readTime(expiry);
  if (endMs === undefined) return {};
  if (endMs >= nowMs + soonMs) return { expiresAt: formatTimestamp(endMs) };
  return { note: `Snapshot ${name} was to expire at ${formatTimestamp(endMs)}, and is kept` };
}

/** It has to outlive the import. */
const soonMs = 3_600_000;

/** Go writes "never" as the year 1. */
function readTime(text: string | null | undefined): number | undefined {
  const ms = Date.parse(text ?? '');
  return ms > 0 && ms < Date.UTC(10_000, 0) ? ms : undefined;
}
