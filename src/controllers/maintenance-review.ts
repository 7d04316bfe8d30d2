import type { MaintenanceReview } from '../api/generated/maintenance-review.ts';
import {
  backupSchedules,
  maintenanceReviews as resource,
  restorePoints,
} from '../api/generated/resources.ts';
import { keyOf } from '../api/resource.ts';
import {
  computeReviewPlanStep,
  reviewExpiryStep,
  type ReviewDeps,
} from '../reconcilers/maintenance/review.ts';
import { indexBackups } from '../reconcilers/recovery/choose-backup.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { periodicKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { gatherMaintenanceInputs } from './views/maintenance-view.ts';
import { gatherMemberRemovalInputs } from './views/removal-view.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { listWorkloads, gatherHealingInputs } from './views/failure-view.ts';
import { readIsDeclared } from './read-is-declared.ts';

const sweepEveryMs = 60_000;

export function createMaintenanceReviewController(
  clusterView: ClusterView,
  tools: ControllerTools & { readonly clusterApi: ClusterApi },
): Controller {
  const { clock, clusterApi } = tools;
  const { maintenanceReviews: informer } = clusterView.informers;
  const view = gatherMaintenanceInputs(clusterView, clock);
  const supposing: ReviewDeps['supposing'] = (member, ask) => {
    const { name } = member.metadata;
    clusterView.ledger.putMember(name, member);
    try {
      return ask();
    } finally {
      clusterView.ledger.putMember(name, view.getMember(name));
    }
  };
  // RestorePoints are large, and nothing else here needs them, so they are not cached.
  const readBackups: ReviewDeps['readBackups'] = async (signal) => {
    const points = await clusterApi.list(restorePoints, {}, signal);
    return indexBackups(points.items, (await clusterApi.list(backupSchedules, {}, signal)).items);
  };
  return createController<MaintenanceReview, ReviewDeps>(
    {
      resource,
      informer,
      statusSteps: [reviewExpiryStep, computeReviewPlanStep],
      depsFor: (stored) => ({
        ...gatherHealingInputs(clusterView, clock),
        ...view,
        supposing,
        removal: gatherMemberRemovalInputs(clusterView),
        listForwards: () => clusterView.informers.forwards.list(),
        listWorkloads: () => listWorkloads(clusterView),
        listInstances: () => clusterView.informers.instances.list(),
        readBackups,
        isDeclared: (signal) => readIsDeclared(clusterApi, resource, stored, signal),
        remove: (signal) =>
          clusterApi.delete(resource, stored.metadata, { uid: stored.metadata.uid ?? '' }, signal),
      }),
      alsoOn: [periodicKeys(() => informer.list().map(keyOf), sweepEveryMs, clock)],
    },
    tools,
  );
}
