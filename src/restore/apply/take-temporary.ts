import { randomBytes } from 'node:crypto';
import { apiError } from '../../api/api-error.ts';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { systemClock } from '../../base/clock.ts';
import { describeState, isReady, temporaryMs, waitUntil } from '../client.ts';
import { createMarked, ignoreCancellation, listTouched, remove, type Job } from '../restore-job.ts';

/** Takes the snapshot from which a disk in use is read. */
export async function takeTemporary(job: Job, of: SnapshotOf): Promise<Snapshot> {
  const { apiVersion, kind } = snapshots;
  const name = nameSnapshotOf(of, `export-${randomBytes(3).toString('hex')}`);
  const metadata = { name, namespace: job.user.namespace, annotations: { [exportedAnnotation]: 'true' } };
  const spec = { of, expiresAt: formatTimestamp(systemClock.now() + temporaryMs) };
  const snapshot = await createMarked(job, snapshots, { apiVersion, kind, metadata, spec });
  return waitUntil(job.user, snapshots, snapshot, (seen) => {
    if (findCondition(seen.status, 'Ready')?.reason === 'MemberOffline')
      throw apiError('ServiceUnavailable', describeState(seen));
    return isReady(seen);
  });
}

/** Ignores a failure, because the snapshots expire. */
export async function removeTemporary(job: Job): Promise<void> {
  for (const one of await listTouched(ignoreCancellation(job), snapshots).catch(() => []))
    await remove(job.own, snapshots, one).catch(() => undefined);
}
