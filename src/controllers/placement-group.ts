import type { PlacementGroup } from '../api/generated/placement-group.ts';
import { placementGroups as resource } from '../api/generated/resources.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { groupUsageStep, type UsageDeps } from '../reconcilers/placementgroup/usage.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueReferencedObjects } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type PlacementGroupDeps = InUseDeps & UsageDeps;

export function createPlacementGroupController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references } = clusterView;
  const depsFor = ({ metadata }: PlacementGroup): PlacementGroupDeps => ({
    listInstances: () => references.instancesOf(resource, metadata),
    listUsers: () => references.listUsingInstances(resource, metadata),
    listHolders: () => [],
  });
  return createController<PlacementGroup, PlacementGroupDeps>(
    {
      resource,
      informer: informers.placementGroups,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [groupUsageStep, inUseStep],
      deletionSteps: [groupUsageStep, inUseStep],
      depsFor,
      alsoOn: [enqueueReferencedObjects(clusterView, resource, tools.clock)],
    },
    tools,
  );
}
