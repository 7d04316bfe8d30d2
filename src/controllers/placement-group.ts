import type { PlacementGroup } from '../api/generated/placement-group.ts';
import { placementGroups as resource } from '../api/generated/resources.ts';
import { inUse, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { usage, type UsageDeps } from '../reconcilers/placementgroup/usage.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueReferencedObjects } from './views/wakers.ts';
import type { World } from './views/world.ts';

type PlacementGroupDeps = InUseDeps & UsageDeps;

export function createPlacementGroupController(world: World, tools: ControllerTools): Controller {
  const { informers, references } = world;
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
      statusSteps: [usage, inUse],
      deletionSteps: [usage, inUse],
      depsFor,
      alsoOn: [enqueueReferencedObjects(world, resource, tools.clock)],
    },
    tools,
  );
}
