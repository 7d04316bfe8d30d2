import type { Profile } from '../api/generated/profile.ts';
import { profiles as resource } from '../api/generated/resources.ts';
import { formatKey } from '../api/resource.ts';
import { inUse, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { usage, type UsageDeps } from '../reconcilers/profile/usage.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueOnUsedByChange } from './views/wakers.ts';
import type { World } from './views/world.ts';

type ProfileDeps = InUseDeps & UsageDeps;

export function createProfileController(world: World, tools: ControllerTools): Controller {
  const { informers, references } = world;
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
      statusSteps: [usage, inUse],
      deletionSteps: [usage, inUse],
      depsFor,
      alsoOn: [enqueueOnUsedByChange(world, resource, tools.clock)],
    },
    tools,
  );
}
