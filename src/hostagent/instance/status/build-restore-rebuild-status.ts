import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceStatus } from '../../../api/generated/instance.ts';
import { readDiskID, reportDiskReplacement } from '../../../api/storage/disk-requests.ts';
import type { DiskRecord } from '../../storage/instance-records.ts';

/**
 * Returns the status fields for the last restore and rebuild. A request that the status shows as done stays
 * done: after the database is restored from an older backup, the disk's record has only later requests, and the
 * old one would erase it again.
 */
export function buildRestoreRebuildStatus(
  { spec, status }: Instance,
  disk: DiskRecord,
): Pick<InstanceStatus, 'rebuilt' | 'restored'> {
  const choose = <T>(wanted: T, told: T, known: T): T =>
    wanted !== undefined && isDeepStrictEqual(wanted, told) ? told : known;
  return {
    restored: choose(spec.restore, status?.restored, disk.restored),
    rebuilt: choose(spec.rebuild, status?.rebuilt, disk.rebuilt),
  };
}

/** Returns the `status.diskID` of the next report. An instance starts after a restore, before that is reported. */
export function predictDiskID(stored: Instance, disk: DiskRecord | undefined): string {
  if (disk === undefined) return readDiskID(stored);
  const imageDigest = disk.imageDigest ?? stored.status?.imageDigest;
  const status = { ...stored.status, imageDigest, ...buildRestoreRebuildStatus(stored, disk) };
  reportDiskReplacement(stored, status, disk, 'Waiting');
  return readDiskID({ ...stored, status });
}
