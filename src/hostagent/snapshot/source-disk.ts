import type { Snapshot } from '../../api/generated/snapshot.ts';
import { isHeldForHandover } from '../../api/placement/move.ts';
import { formatKey } from '../../api/resource.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import { ownerOfVolume } from '../shared/instance-names.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { SnapshotRef } from '../storage/driver.ts';
import { isVolumeLockedByMove, type HeldVolumeDeps } from '../volume/is-volume-locked-by-move.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';

/** The dependencies for finding a snapshot's source disk. */
export interface SourceDiskDeps extends HeldVolumeDeps {
  readonly disks: Pick<InstanceDisks, 'find'>;
  readonly records: Pick<InstanceRecords, 'get'>;
  readonly volumeRecords: Pick<RecordStore<VolumeRecord>, 'get'>;
}

/**
 * Whether the disk is being moved. A change made here would be lost, so it is made on the member where the instance ends up.
 */
export async function isDiskBeingMoved(
  deps: SourceDiskDeps,
  stored: Snapshot,
  { volume }: SnapshotRef,
): Promise<boolean> {
  if (stored.spec.of.kind === 'StorageVolume')
    return (await deps.volumeRecords.get(volume)) !== undefined && isSourceDiskHeld(deps, stored);
  const record = await deps.records.get(volume);
  return (
    (typeof record === 'object' && record.move === 'leaving' && record.isDeleted !== true) ||
    (typeof record === 'object' && record.disk?.joined !== undefined) ||
    isSourceDiskHeld(deps, stored)
  );
}

export function isSourceDiskHeld(
  deps: SourceDiskDeps,
  { metadata: { namespace = 'default' }, spec: { of } }: Snapshot,
): boolean {
  const key = formatKey({ namespace, name: of.name });
  if (of.kind === 'StorageVolume') return isVolumeLockedByMove(deps, key);
  const instance = deps.placed.get(key);
  return (
    instance !== undefined && instance.metadata.deletionTimestamp === undefined && isHeldForHandover(instance)
  );
}

/** Returns the name by which `InstanceStartLock` blocks the start of instances that use the disk. */
export async function startLockKeyOfDisk(
  { disks }: SourceDiskDeps,
  { spec }: Snapshot,
  pool: string,
  volume: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  return spec.of.kind === 'Instance' ? ownerOfVolume(volume) : disks.find(pool, volume, signal);
}

/** Returns the pool of the source disk, or undefined if this member has no such disk. */
export async function findPool(
  { records, volumeRecords }: SourceDiskDeps,
  { spec }: Snapshot,
  { volume }: SnapshotRef,
): Promise<string | undefined> {
  if (spec.of.kind === 'StorageVolume') {
    const known = await volumeRecords.get(volume);
    return known?.isMade === true ? known.pool : undefined;
  }
  const record = await records.get(volume);
  if (record === undefined || record === 'unreadable') return undefined;
  return record.disk?.isMade === true ? record.disk.pool : undefined;
}

/** The description of the job, which the snapshots of a group share. */
export function describeSnapshotJob({ metadata, spec }: Snapshot): string {
  return `taking snapshot ${spec.group?.[0] ?? metadata.name}`;
}
