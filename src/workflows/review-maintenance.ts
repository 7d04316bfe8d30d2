import { randomBytes } from 'node:crypto';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { MaintenanceReviewSpec, MaintenanceReviewStatus } from '../api/generated/maintenance-review.ts';
import { maintenanceReviews } from '../api/generated/resources.ts';
import { waitUntil } from '../runtime/wait-for.ts';
import type { Waiter } from '../runtime/watch-until.ts';

const answerMs = 60_000;

/** Creates a review, in which the controllers report what a maintenance action would do. */
export async function reviewMaintenance(
  { clusterApi }: Pick<Waiter, 'clusterApi'>,
  spec: MaintenanceReviewSpec,
): Promise<MaintenanceReviewStatus> {
  const signal = AbortSignal.timeout(answerMs);
  const { apiVersion, kind } = maintenanceReviews;
  const metadata = { name: `${spec.action.toLowerCase()}-${randomBytes(4).toString('hex')}` };
  const asked = await clusterApi.create(maintenanceReviews, { apiVersion, kind, metadata, spec }, signal);
  const { status = {} } = await waitUntil({ clusterApi, signal }, maintenanceReviews, asked, (seen) => {
    const { message = 'waiting for the cluster' } = findCondition(seen.status, 'Ready') ?? {};
    if (isTrue(seen.status, 'Stalled')) throw new Error(message);
    return isTrue(seen.status, 'Ready') || message;
  });
  await clusterApi.delete(maintenanceReviews, metadata, {}, signal);
  return status;
}
