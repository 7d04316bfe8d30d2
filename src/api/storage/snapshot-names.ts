import { compareText } from '../../base/compare-text.ts';
import type { Snapshot, SnapshotOf } from '../generated/snapshot.ts';
import { nameVolumeSnapshot } from './snapshot-source.ts';
import { isKeptExpired } from '../declared/expired.ts';

/** A parsed snapshot argument, such as `web/before`. */
export interface SnapshotArgument {
  readonly instance: string;
  readonly snapshot: string;
}

/** Parses `INSTANCE/SNAPSHOT`. Returns undefined if the argument names only an instance. */
export function parseSnapshotArgument(word: string): SnapshotArgument | undefined {
  const [instance = '', ...rest] = word.split('/');
  return rest.length === 0 ? undefined : { instance, snapshot: rest.join('/') };
}

/** Returns the Snapshot's object name. Instances may have snapshots of the same name, and instance names contain no dots. */
export function nameSnapshot({ instance, snapshot }: SnapshotArgument): string {
  return `${instance}.${snapshot}`;
}

export function nameSnapshotOf({ kind, name }: SnapshotOf, snapshot: string): string {
  return kind === 'Instance'
    ? nameSnapshot({ instance: name, snapshot })
    : nameVolumeSnapshot(name, snapshot);
}

/** Returns the snapshots of that kind of source, oldest first, without the temporary one of a standby copy. */
export function selectSnapshots(all: readonly Snapshot[], kind: string): readonly Snapshot[] {
  // Prefer `takenAt`, because a rename or a transfer recreates the objects but keeps that field.
  const timeOf = ({ metadata, status }: Snapshot): string =>
    status?.takenAt ?? metadata.creationTimestamp ?? '';
  // Timestamps have whole seconds. The revision is the last resort, because each update changes it.
  const sequenceOf = ({ status }: Snapshot): number => status?.sequence ?? Number.MAX_SAFE_INTEGER;
  const revisionOf = ({ metadata }: Snapshot): number => Number(metadata.resourceVersion ?? 0);
  return all
    .filter(({ metadata, spec }) => spec.of.kind === kind && metadata.labels?.[standbyLabel] === undefined)
    .filter((snapshot) => !isKeptExpired(snapshot))
    .toSorted(
      (a, b) =>
        compareText(timeOf(a), timeOf(b)) || sequenceOf(a) - sequenceOf(b) || revisionOf(a) - revisionOf(b),
    );
}

/** Returns the snapshot's name without the prefix of its instance or volume. */
export function shortNameOf({ metadata, spec: { of } }: Snapshot): string {
  const prefix = nameSnapshotOf(of, '');
  return metadata.name.startsWith(prefix) ? metadata.name.slice(prefix.length) : metadata.name;
}

/** Chooses the next name as LXD does: `snap0`, `snap1`, and so on. */
export function chooseName(known: readonly Snapshot[]): string {
  const numbers = known.map((one) => Number(/^snap(\d{1,9})$/.exec(shortNameOf(one))?.[1] ?? -1));
  return `snap${Math.max(-1, ...numbers) + 1}`;
}

/** A label on the Snapshots that a standby copy is being made from, which are deleted afterwards: the name of the instance. */
export const standbyLabel = 'muster.dev/standby';

/** A named backup of LXD's API is a snapshot with this description, followed by its options. */
export const lxdBackupDescriptionPrefix = 'LXD backup: ';

export function isLxdBackup({ spec }: Snapshot): boolean {
  return spec.description?.startsWith(lxdBackupDescriptionPrefix) === true;
}
