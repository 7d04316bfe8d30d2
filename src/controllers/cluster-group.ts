import { memberSettings } from '../api/defaults.ts';
import type { ClusterGroup } from '../api/generated/cluster-group.ts';
import { clusterGroups as resource } from '../api/generated/resources.ts';
import { keyOf } from '../api/resource.ts';
import { inUse, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueOnChange, enqueueReferencedObjects } from './views/wakers.ts';
import type { World } from './views/world.ts';

export function createClusterGroupController(world: World, tools: ControllerTools): Controller {
  const { informers, references } = world;
  const { clusterGroups, members, restrictions } = informers;
  const { clock } = tools;
  const membersOf = ({ metadata }: ClusterGroup): readonly string[] =>
    members
      .list()
      .filter(({ spec }) => memberSettings(spec).groups.includes(metadata.name))
      .map((member) => `member ${member.metadata.name}`);
  const depsFor = (group: ClusterGroup): InUseDeps => ({
    listUsers: () => [
      ...membersOf(group),
      ...references.listUsingInstances(resource, group.metadata),
      ...restrictions
        .list()
        .filter(({ spec }) => spec.clusterGroups?.includes(group.metadata.name) === true)
        .map((restriction) => `restriction ${keyOf(restriction)}`),
    ],
    listHolders: () => [],
  });
  return createController<ClusterGroup, InUseDeps>(
    {
      resource,
      informer: clusterGroups,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [inUse],
      deletionSteps: [inUse],
      depsFor,
      alsoOn: [
        enqueueReferencedObjects(world, resource, clock),
        enqueueOnChange(restrictions, clusterGroups, clock, { when: hasSpecChanged }),
        enqueueOnChange(members, clusterGroups, clock, {
          when: ({ before, after }) => before?.metadata.generation !== after?.metadata.generation,
        }),
      ],
    },
    tools,
  );
}
