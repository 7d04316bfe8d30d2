import { randomBytes } from 'node:crypto';
import { apiError } from '../api/api-error.ts';
import { buildCapture } from '../api/capture/build-capture.ts';
import { evaluateCapture } from '../api/capture/evaluate-capture.ts';
import { findCondition } from '../api/conditions.ts';
import { snapshots } from '../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../api/generated/snapshot.ts';
import { systemClock, nowUpperBound } from '../base/clock.ts';
import { describeState, isReady, waitUnlessFailing } from '../restore/client.ts';
import {
  createWithRestoreMarker,
  ignoreCancellation,
  listCreatedOrClaimedObjects,
  remove,
  type RestoreJob,
} from '../restore/restore-job.ts';

/** Takes the snapshot from which a disk in use is read. */
export async function takeTemporarySnapshot(
  job: RestoreJob,
  of: SnapshotOf,
  withVolumes: boolean | undefined,
): Promise<Snapshot> {
  const request = {
    purpose: 'export',
    id: randomBytes(3).toString('hex'),
    namespace: job.user.namespace,
  } as const;
  const wanted = buildCapture(
    {
      ...request,
      nowMs: nowUpperBound(job.own.clock ?? systemClock),
      spec: { withVolumes },
    },
    of,
  );
  return waitUnlessFailing(
    job.user,
    snapshots,
    await createWithRestoreMarker(job, snapshots, wanted),
    (seen) => {
      const state = evaluateCapture([seen]);
      if ('message' in state)
        throw apiError('Conflict', `cannot use the snapshot of ${of.name}: ${state.message}`);
      if (findCondition(seen.status, 'Ready')?.reason === 'MemberOffline')
        throw apiError('ServiceUnavailable', describeState(seen));
      return isReady(seen);
    },
  );
}

/** Ignores a failure, because the snapshots expire. */
export async function removeTemporarySnapshots(job: RestoreJob): Promise<void> {
  for (const one of await listCreatedOrClaimedObjects(ignoreCancellation(job), snapshots).catch(() => []))
    await remove(job.own, snapshots, one).catch(() => undefined);
}
