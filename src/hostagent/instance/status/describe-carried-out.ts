import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceStatus } from '../../../api/generated/instance.ts';
import { readDiskID, reportReplacement } from '../../../api/storage/disk-requests.ts';
import type { DiskRecord } from '../instance-records.ts';

/**
 * What the status is to say of the last restore and the last rebuild. A request that it calls done stays done: after the
 * database has gone back to an older backup the disk knows of later ones only, and would be erased for the old wish again.
 */
export function describeCarriedOut(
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

/** The `status.diskID` that the next report will have. An instance starts after a restore before that is reported. */
export function predictDiskID(stored: Instance, disk: DiskRecord | undefined): string {
  if (disk === undefined) return readDiskID(stored);
  const imageDigest = disk.imageDigest ?? stored.status?.imageDigest;
  const status = { ...stored.status, imageDigest, ...describeCarriedOut(stored, disk) };
  reportReplacement(stored, status, disk, 'Waiting');
  return readDiskID({ ...stored, status });
}
