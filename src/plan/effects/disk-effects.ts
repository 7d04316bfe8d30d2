import type { Effect } from '../../api/plan.ts';
import { readDiskRequests } from '../../api/storage/disk-requests.ts';
import { findImageUpdate } from '../../hostagent/erasure/follow-image.ts';
import { findRebuildObstacle, isRebuildDue } from '../../hostagent/erasure/rebuild-disk.ts';
import { findPendingRestore } from '../../hostagent/erasure/restore-disk.ts';
import { findHostProblem, type HostInstanceView } from './host-instance-view.ts';

interface DiskRequest {
  /** Identifies a restore or rebuild request. */
  readonly id: string;
  readonly effect: Effect;
}

/** Compares the restore and rebuild requests. One that was already waiting counts too, if the change removes its obstacle. */
export function compareDiskRequests(before: HostInstanceView, after: HostInstanceView): Effect | undefined {
  const earlier = findDiskRequest(before);
  const request = findDiskRequest(after);
  const wasUnderway = earlier?.id === request?.id && earlier?.effect.type === request?.effect.type;
  return wasUnderway ? undefined : request?.effect;
}

export function describeRestore(snapshot: string): Effect {
  return { type: 'Erase', message: `all data written since snapshot ${snapshot} is erased` };
}

function findDiskRequest(view: HostInstanceView): DiskRequest | undefined {
  const { instance, parts } = view;
  const { imageDigest } = instance.status ?? {};
  if (imageDigest === undefined || parts === undefined || findHostProblem(view) !== undefined)
    return undefined;
  // The host's own record is not available here, but the status mirrors it.
  const disk = { isMade: true, imageDigest };
  if (isRebuildDue(instance, disk)) {
    const obstacle = findRebuildObstacle(parts);
    const effect: Effect = obstacle
      ? { type: 'Blocked', message: obstacle.message }
      : { type: 'Erase', message: 'the root disk is rebuilt from the image' };
    return { id: readDiskRequests(instance).rebuild ?? '', effect };
  }
  const restore = findPendingRestore(instance, disk);
  if (restore !== undefined)
    return { id: JSON.stringify(restore), effect: describeRestore(restore.snapshot) };
  const digest = findImageUpdate(instance.spec, disk, parts);
  const message = 'the root disk is rebuilt for another image, because of rebuildOnImageUpdate';
  return digest === undefined ? undefined : { id: digest, effect: { type: 'Erase', message } };
}
