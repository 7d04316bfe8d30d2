import type { PlacementGroup } from '../api/generated/placement-group.ts';
import { placementGroups as resource } from '../api/generated/resources.ts';
import { findViolationStart } from '../api/placement/group-repair.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { groupSatisfiedStep, type SatisfiedDeps } from '../reconcilers/placementgroup/satisfied.ts';
import { groupUsageStep, type UsageDeps } from '../reconcilers/placementgroup/usage.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { gatherMaintenanceInputs } from './views/maintenance-view.ts';
import { enqueueOnChange, enqueueReferencedObjects } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type PlacementGroupDeps = InUseDeps & SatisfiedDeps & UsageDeps;

export function createPlacementGroupController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references } = clusterView;
  const maintenance = gatherMaintenanceInputs(clusterView, tools.clock);
  const depsFor = ({ metadata }: PlacementGroup): PlacementGroupDeps => ({
    maintenance,
    listInstances: () => references.instancesOf(resource, metadata),
    listUsers: () => references.listUsers(resource, metadata),
    listHolders: () => [],
  });
  return createController<PlacementGroup, PlacementGroupDeps>(
    {
      resource,
      informer: informers.placementGroups,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [groupUsageStep, inUseStep, groupSatisfiedStep],
      deletionSteps: [groupUsageStep, inUseStep, groupSatisfiedStep],
      depsFor,
      alsoOn: [
        enqueueReferencedObjects(clusterView, resource, tools.clock),
        enqueueOnChange(informers.members, informers.placementGroups, tools.clock, {
          when: ({ before, after }) => before?.spec.failureDomain !== after?.spec.failureDomain,
          concerns: ({ spec }) => spec.scope === 'failureDomain',
        }),
        enqueueOnChange(informers.clusters, informers.placementGroups, tools.clock, {
          when: hasSpecChanged,
          concerns: (group) => findViolationStart(group) !== undefined,
        }),
      ],
    },
    tools,
  );
}
