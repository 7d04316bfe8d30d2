import type { Snapshot } from '../generated/snapshot.ts';
import { nameVolumeSnapshot } from './snapshot-source.ts';

/** A parsed snapshot argument, such as `web/before`. */
export interface SnapshotWord {
  readonly instance: string;
  readonly snapshot: string;
}

/** Undefined where the word names an instance alone. */
export function parseSnapshotWord(word: string): SnapshotWord | undefined {
  const [instance = '', ...rest] = word.split('/');
  return rest.length === 0 ? undefined : { instance, snapshot: rest.join('/') };
}

/** The object's name: two instances may have snapshots of the same name, and no instance has a dot in its own. */
export function nameSnapshot({ instance, snapshot }: SnapshotWord): string {
  return `${instance}.${snapshot}`;
}

/** What it is called among those of its instance or volume. */
export function shortNameOf({ metadata, spec: { of } }: Snapshot): string {
  const prefix =
    of.kind === 'Instance'
      ? nameSnapshot({ instance: of.name, snapshot: '' })
      : nameVolumeSnapshot(of.name, '');
  return metadata.name.startsWith(prefix) ? metadata.name.slice(prefix.length) : metadata.name;
}

/** As LXD: `snap0`, `snap1`, and so on. */
export function chooseName(known: readonly Snapshot[]): string {
  const numbers = known.map((one) => Number(/^snap(\d{1,9})$/.exec(shortNameOf(one))?.[1] ?? -1));
  return `snap${Math.max(-1, ...numbers) + 1}`;
}

/** On the Snapshots that a standby copy is being made from, which are deleted afterwards: the name of the instance. */
export const standbyLabel = 'muster.dev/standby';
