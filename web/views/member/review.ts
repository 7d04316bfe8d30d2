import type { ReadonlySignal } from '@preact/signals';

import { isTrue } from '../../../src/api/conditions.ts';
import type {
  MaintenanceReviewSpec,
  MaintenanceReviewStatus,
} from '../../../src/api/generated/maintenance-review.ts';
import { maintenanceReviews } from '../../../src/api/generated/resources.ts';
import type { Answer } from '../../api/asked.ts';
import { onDemand, share } from '../../api/on-demand.ts';
import { rest } from '../../api/request.ts';
import { findObstacle, may } from '../../api/rights.ts';
import { waitFor } from '../../api/read.ts';
import { sendWrite } from '../../api/write.ts';
import { toCreate, toDelete } from '../../model/writes.ts';

const known = new Map<string, ReadonlySignal<Answer<MaintenanceReviewStatus>>>();
// Each review is a write to the store, so it is refreshed only about as often as a user may look again.
const everyMs = 30_000;

/** A review is itself a plan, so it is not planned. */
async function review(spec: MaintenanceReviewSpec): Promise<MaintenanceReviewStatus> {
  const metadata = { generateName: `${spec.action.toLowerCase()}-` };
  const made = await sendWrite(toCreate(maintenanceReviews, { metadata, spec }));
  try {
    return await waitFor(maintenanceReviews, made, ({ status }) =>
      isTrue(status, 'Ready') ? status : undefined,
    );
  } finally {
    sendWrite(toDelete(maintenanceReviews, made)).catch(() => undefined); // the cluster removes old ones by itself
  }
}

/** Returns what the controllers would do. A plan is discarded as soon as no component shows it, so a stale one never appears. */
export function planFor(spec: MaintenanceReviewSpec): Answer<MaintenanceReviewStatus> {
  const right = { verb: 'create', resource: maintenanceReviews };
  const obstacle = findObstacle(right);
  if (obstacle !== undefined) return { error: new Error(`Cannot compute the plan. ${obstacle}`) };
  if (may(right) === undefined) return {};
  const key = JSON.stringify(spec);
  const keep = async (
    set: (answer: Answer<MaintenanceReviewStatus>) => void,
    stopped: AbortSignal,
  ): Promise<void> => {
    stopped.addEventListener('abort', () => known.delete(key));
    while (!stopped.aborted) {
      set(
        await review(spec).then(
          (value) => ({ value }),
          (error: unknown) => ({ error }),
        ),
      );
      await rest(everyMs);
    }
  };
  return share(known, key, () => onDemand({}, keep, { lingers: false })).value;
}
