import type { Profile } from '../api/generated/profile.ts';
import { profiles as resource } from '../api/generated/resources.ts';
import { formatKey } from '../api/resource.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { profileUsageStep, type UsageDeps } from '../reconcilers/profile/usage.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueOnUsedByChange } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type ProfileDeps = InUseDeps & UsageDeps;

export function createProfileController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references } = clusterView;
  const depsFor = ({ metadata }: Profile): ProfileDeps => ({
    countInstances: () => references.countUsers(resource, formatKey(metadata)),
    listUsers: () => references.listUsers(resource, metadata),
    listHolders: () => [],
  });
  return createController<Profile, ProfileDeps>(
    {
      resource,
      informer: informers.profiles,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [profileUsageStep, inUseStep],
      deletionSteps: [profileUsageStep, inUseStep],
      depsFor,
      alsoOn: [enqueueOnUsedByChange(clusterView, resource, tools.clock)],
    },
    tools,
  );
}
