import { storagePools as resource } from '../api/generated/resources.ts';
import type { StoragePool } from '../api/generated/storage-pool.ts';
import { keyOf } from '../api/resource.ts';
import { departedParts, type DepartedPartsDeps } from '../reconcilers/departed-parts.ts';
import { inUse, protection, type InUseDeps } from '../reconcilers/in-use.ts';
import { ready, type ReadyDeps } from '../reconcilers/created-on-members.ts';
import { keeper } from '../reconcilers/storagepool/keeper.ts';
import { healthy } from '../reconcilers/storagepool/healthy.ts';
import { isOtherSpec } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { partHolders } from './views/part-holders.ts';
import { onAvailability, onChange, onUserCount } from './views/wakers.ts';
import type { World } from './views/world.ts';

type StoragePoolDeps = DepartedPartsDeps & InUseDeps & ReadyDeps;

export function createStoragePoolController(world: World, tools: ControllerTools): Controller {
  const { informers, references, listOnlineMembers } = world;
  const { storagePools, storageVolumes, profiles } = informers;
  const { clock } = tools;
  const depsFor = (pool: StoragePool): StoragePoolDeps => ({
    listOnlineMembers,
    hasMember: world.hasMember,
    listUsers: () => [
      ...references.listUsers(resource, pool.metadata),
      ...storageVolumes
        .list()
        .filter(({ spec }) => spec.pool === pool.metadata.name)
        .map((volume) => `volume ${keyOf(volume)}`),
    ],
    listHolders: () => partHolders(pool.status?.members, listOnlineMembers()),
  });
  return createController<StoragePool, StoragePoolDeps>(
    {
      resource,
      informer: storagePools,
      metadataSteps: [protection],
      statusSteps: [keeper, departedParts, inUse, healthy, ready],
      deletionSteps: [keeper, departedParts, inUse],
      depsFor,
      alsoOn: [
        onAvailability(informers, storagePools, clock),
        onUserCount(world, resource, clock),
        onChange(profiles, storagePools, clock, { when: isOtherSpec }),
        onChange(storageVolumes, storagePools, clock, { when: isOtherSpec }),
      ],
    },
    tools,
  );
}

/** Makes the cluster create a shared pool again. Storage that still exists is reused, and nothing in it is removed. */
export async function resetPool(
  clusterApi: ControllerTools['clusterApi'],
  { metadata: { name, resourceVersion } }: StoragePool,
  signal: AbortSignal,
): Promise<void> {
  const patch = { metadata: { resourceVersion }, status: { made: null, members: null } };
  await clusterApi.mergePatch(resource, { name }, patch, { subresource: 'status' }, signal);
}
