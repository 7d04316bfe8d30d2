import { memberSettings } from '../api/defaults.ts';
import type { ClusterGroup } from '../api/generated/cluster-group.ts';
import { clusterGroups as resource } from '../api/generated/resources.ts';
import { keyOf } from '../api/resource.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueOnChange, enqueueReferencedObjects } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

export function createClusterGroupController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references } = clusterView;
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
      statusSteps: [inUseStep],
      deletionSteps: [inUseStep],
      depsFor,
      alsoOn: [
        enqueueReferencedObjects(clusterView, resource, clock),
        enqueueOnChange(restrictions, clusterGroups, clock, { when: hasSpecChanged }),
        enqueueOnChange(members, clusterGroups, clock, {
          when: ({ before, after }) => before?.metadata.generation !== after?.metadata.generation,
        }),
      ],
    },
    tools,
  );
}
