import type { ClusterGroup } from '../api/generated/cluster-group.ts';
import { clusterGroups as resource } from '../api/generated/resources.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueOnOtherUserChange, enqueueReferencedObjects } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

export function createClusterGroupController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references } = clusterView;
  const { clock } = tools;
  const depsFor = ({ metadata }: ClusterGroup): InUseDeps => ({
    listUsers: () => references.listUsers(resource, metadata),
    listHolders: () => [],
  });
  return createController<ClusterGroup, InUseDeps>(
    {
      resource,
      informer: informers.clusterGroups,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [inUseStep],
      deletionSteps: [inUseStep],
      depsFor,
      alsoOn: [
        enqueueReferencedObjects(clusterView, resource, clock),
        enqueueOnOtherUserChange(clusterView, resource, clock),
      ],
    },
    tools,
  );
}
