// A Snapshot with `spec.withVolumes` stands for a group: itself, and one Snapshot of each volume.
import type { InstanceDevice } from '../generated/instance.ts';
import type { Snapshot, SnapshotStatusCapture } from '../generated/snapshot.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { isManagedSnapshot } from './build-capture.ts';

/** The condition of such a Snapshot that reports whether those of its volumes could be created. */
export const volumesRequestedCondition = 'VolumesRequested';

export type CapturedVolume = NonNullable<SnapshotStatusCapture['volumes']>[number];

/** Returns the volumes that are part of an instance's state. A read-only volume is not. */
export function listWritableVolumes(devices: ReadonlyMap<string, InstanceDevice>): string[] {
  const names = [...devices.values()].flatMap(({ disk }) =>
    disk?.readOnly === true ? [] : (disk?.volume ?? []),
  );
  return [...new Set(names)].toSorted();
}

/** An instance cannot write to an ISO image, whatever its device says. */
export function isWritable(volume: StorageVolume | undefined): boolean {
  return volume?.spec.contentType !== 'iso';
}

export function listCapturedVolumes(snapshot: Snapshot | undefined): readonly CapturedVolume[] {
  return (snapshot?.status?.capture ?? snapshot?.spec.capture)?.volumes ?? [];
}

/** Tells a part, which may have come from another cluster or the trash, from a later Snapshot with its name. */
export function isCapturedVolumeSnapshot({ metadata, spec }: Snapshot): boolean {
  const hasOrigin = (spec.partOf ?? spec.from ?? spec.renamedFrom) !== undefined;
  return spec.of.kind === 'StorageVolume' && hasOrigin && !isManagedSnapshot(metadata);
}

/** Returns why the snapshot cannot stand for the whole instance. */
export function explainMissingVolumeSnapshot(snapshot: Snapshot): string | undefined {
  const { name } = snapshot.metadata;
  const [missing] = snapshot.status?.capture?.missingVolumes ?? [];
  if (!includesVolumeSnapshots(snapshot)) return `snapshot ${name} was taken without volumes`;
  return missing === undefined ? undefined : `snapshot ${name} lacks volume ${missing}`;
}

/** Whether a restore of the snapshot has to bring back volumes too. */
export function includesVolumeSnapshots(snapshot: Snapshot | undefined): boolean {
  return snapshot?.spec.withVolumes === true || listCapturedVolumes(snapshot).length > 0;
}

/** Returns the names of the Snapshots that are taken together. Undefined for a single disk, or until the volumes are chosen. */
export function readSnapshotGroup({ metadata, spec, status }: Snapshot): string[] | undefined {
  const parts = spec.withVolumes === true ? status?.capture?.volumes : undefined;
  return spec.group ?? (parts && [metadata.name, ...parts.map(({ snapshot }) => snapshot)]);
}

/** The name of a volume that is copied or imported together with an instance. */
export function nameVolumeCopy(instance: string, volume: string): string {
  return `${instance}-${volume}`;
}

/** Returns the devices that attach these volumes, each with the volume's new name. They override those of profiles. */
export function retargetVolumeDevices(
  devices: Iterable<readonly [string, InstanceDevice]>,
  newNames: ReadonlyMap<string, string>,
): Record<string, InstanceDevice> {
  return Object.fromEntries(
    [...devices].flatMap(([name, device]) => {
      const volume = newNames.get(device.disk?.volume ?? '');
      return volume === undefined ? [] : [[name, { ...device, disk: { ...device.disk, volume } }]];
    }),
  );
}
