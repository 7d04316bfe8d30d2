import { instances, storageVolumes } from '../generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../generated/snapshot.ts';
import type { OwnerReference } from '../meta.ts';

/** What snapshots are taken of. */
export const snapshotSources = { Instance: instances, StorageVolume: storageVolumes } as const;

/** For people. */
export function nameSource({ kind, name }: SnapshotOf): string {
  return `${kind === 'Instance' ? 'instance' : 'volume'} "${name}"`;
}

/** The very object that a snapshot is of: another one of that name has other data. Absent until the controller has said it. */
export function findSource({ metadata, spec: { of } }: Snapshot): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ kind, name }) => kind === of.kind && name === of.name);
}

/** An instance may have the same name as the volume, and a snapshot of the same name, too. */
export function nameVolumeSnapshot(volume: string, snapshot: string): string {
  return `volume-${volume}.${snapshot}`;
}

/** The reason of a Snapshot that could be taken, but for another one of its `spec.group`. */
export const waitingForGroupReason = 'WaitingForGroup';
