import type { MaintenanceReview } from '../api/generated/maintenance-review.ts';
import { maintenanceReviews as resource } from '../api/generated/resources.ts';
import { keyOf } from '../api/resource.ts';
import { computeReviewPlanStep, expiry, type ReviewDeps } from '../reconcilers/maintenance/review.ts';
import { periodicKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { gatherMaintenanceInputs } from './views/maintenance-view.ts';
import { gatherMemberRemovalInputs } from './views/removal-view.ts';
import type { World } from './views/world.ts';
import { listWorkloads, gatherHealingInputs } from './views/failure-view.ts';

const sweepEveryMs = 60_000;

export function createMaintenanceReviewController(world: World, tools: ControllerTools): Controller {
  const { clock, clusterApi } = tools;
  const { maintenanceReviews: informer } = world.informers;
  const view = gatherMaintenanceInputs(world, clock);
  const supposing: ReviewDeps['supposing'] = (member, ask) => {
    const { name } = member.metadata;
    world.ledger.putMember(name, member);
    try {
      return ask();
    } finally {
      world.ledger.putMember(name, view.getMember(name));
    }
  };
  return createController<MaintenanceReview, ReviewDeps>(
    {
      resource,
      informer,
      statusSteps: [expiry, computeReviewPlanStep],
      depsFor: ({ metadata }) => ({
        ...gatherHealingInputs(world, clock),
        ...view,
        supposing,
        removal: gatherMemberRemovalInputs(world),
        listForwards: () => world.informers.forwards.list(),
        listWorkloads: () => listWorkloads(world),
        listInstances: () => world.informers.instances.list(),
        remove: (signal) => clusterApi.delete(resource, metadata, { uid: metadata.uid ?? '' }, signal),
      }),
      alsoOn: [periodicKeys(() => informer.list().map(keyOf), sweepEveryMs, clock)],
    },
    tools,
  );
}
