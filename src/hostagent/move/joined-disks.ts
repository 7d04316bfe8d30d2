import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import type { InstanceRecord } from '../storage/instance-records.ts';
import type { InstanceReferenceLookup } from '../instance/spec/resolve-instance.ts';

// How long the source may take to release its disks. A source that is alive does so within seconds.
const releaseMs = 30_000;

export const awaitingDiskReleaseMessage = 'waiting until the source of its live move has released its disks';

/**
 * Whether the VM that is paused here belongs to the live move that was just handed over. A VM left from another attempt would
 * corrupt the shared disks if it ran.
 */
export function isVmOfCurrentLiveMove({ disk, move, object }: InstanceRecord, { status }: Instance): boolean {
  return (
    move === 'arriving' &&
    isHandedOver(status?.move) &&
    disk?.joined !== undefined &&
    disk.joined.attempt === status?.move?.attempt &&
    status.epoch === (object.status?.epoch ?? 0) + 1
  );
}

/**
 * Whether the source has taken too long to release the disks, and may be fenced. The source never writes after the handover, so
 * fencing loses no data, and only leaves a stale mount on the source.
 */
export function isReleaseOverdue(sinceMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - sinceMs) > releaseMs;
}

/** `volume` is the object from this member's cache. */
export function hasVolumeArrived(volume: StorageVolume | undefined): boolean {
  const reason = findCondition(volume?.status, 'Ready')?.reason;
  return volume !== undefined && reason !== 'Moving' && reason !== 'Arrived';
}

/** Keeps only the fields that `resolveVolume` reads. `path` is the volume's path on this member. */
export function toLiveMigratedVolume(
  { apiVersion, kind, metadata, spec, status }: StorageVolume,
  path: string,
): StorageVolume {
  const ready = findCondition(status, 'Ready');
  return {
    apiVersion,
    kind,
    metadata: { name: metadata.name },
    spec,
    status: { path, diskBytes: status?.diskBytes, conditions: ready && [{ ...ready, status: 'True' }] },
  };
}

/** Overlays the shared volumes that a live move has opened here, because the VM uses them before they are reassigned. */
export function withLiveMigratedVolumes(
  world: InstanceReferenceLookup,
  volumes: readonly StorageVolume[] = [],
): InstanceReferenceLookup {
  return {
    ...world,
    getVolume: (name) => volumes.find(({ metadata }) => metadata.name === name) ?? world.getVolume(name),
  };
}
