import { instances, storageVolumes } from '../generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../generated/snapshot.ts';
import type { OwnerReference } from '../meta.ts';

/** The kinds that can have snapshots. */
export const snapshotSources = { Instance: instances, StorageVolume: storageVolumes } as const;

/** Describes the source for messages. */
export function describeSnapshotSource({ kind, name }: SnapshotOf): string {
  return `${kind === 'Instance' ? 'instance' : 'volume'} "${name}"`;
}

/**
 * Returns the exact object that was snapshotted, because another one with its name has other data. Undefined until the
 * controller has set the owner.
 */
export function findSource({ metadata, spec: { of } }: Snapshot): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ kind, name }) => kind === of.kind && name === of.name);
}

/**
 * Names a volume's snapshot. The prefix avoids a clash with the snapshots of an instance that has the same name as the
 * volume.
 */
export function nameVolumeSnapshot(volume: string, snapshot: string): string {
  return `volume-${volume}.${snapshot}`;
}

/** The reason of a Snapshot that is only waiting for another one in its `spec.group`. */
export const waitingForGroupReason = 'WaitingForGroup';
