import { awaitsBackupReason } from '../cluster/backup.ts';
import { findCondition } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { overSizeCondition } from './disk-space.ts';

/** Whether its member reports that it lacks the disk which it should have. */
export function isDiskMissing({ kind, status }: Instance | StorageVolume): boolean {
  const { reason = '' } = findCondition(status, kind === 'Instance' ? 'Prepared' : 'Ready') ?? {};
  return ['Gone', 'RootDiskGone', awaitsBackupReason].includes(reason);
}

/** Returns why the object's disk is of no use, or undefined if its member reports nothing of that kind. */
export function describeUnusableDisk(object: Instance | StorageVolume): string | undefined {
  if (isDiskMissing(object)) return describeMissingDisk(object);
  const overSize = findCondition(object.status, overSizeCondition);
  return overSize && `${nameOwner(object)}: ${overSize.message}`;
}

export function describeMissingDisk(object: Instance | StorageVolume): string {
  return `${nameOwner(object)} still lacks its disk`;
}

function nameOwner({ kind, metadata: { namespace = '', name } }: Instance | StorageVolume): string {
  return `${kind === 'Instance' ? 'instance' : 'volume'} ${namespace}/${name}`;
}
