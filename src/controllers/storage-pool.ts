import { storagePools as resource } from '../api/generated/resources.ts';
import type { StoragePool } from '../api/generated/storage-pool.ts';
import { keyOf } from '../api/resource.ts';
import { selectKeptItems } from '../api/storage/trash.ts';
import {
  pruneRemovedMembersStep,
  type PruneRemovedMembersDeps,
} from '../reconcilers/prune-removed-members-step.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { poolOrNetworkReadyStep, type ReadyDeps } from '../reconcilers/created-on-members.ts';
import { choosePoolKeeperStep } from '../reconcilers/storagepool/keeper.ts';
import { poolHealthStep } from '../reconcilers/storagepool/healthy.ts';
import { relatedKeys } from '../runtime/key-stream.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { listMembersPendingCleanup } from './views/list-members-pending-cleanup.ts';
import {
  enqueueOnMemberAvailability,
  enqueueOnOtherUserChange,
  enqueueOnChange,
  enqueueOnUsedByChange,
} from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type StoragePoolDeps = PruneRemovedMembersDeps & InUseDeps & ReadyDeps;

export function createStoragePoolController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references, listOnlineMembers } = clusterView;
  const { storagePools, profiles, trashItems } = informers;
  const { clock } = tools;
  // A deleted pool stays for as long as the trash has promised to keep a disk in it.
  const listKeptItems = ({ metadata }: StoragePool): readonly string[] =>
    metadata.deletionTimestamp === undefined
      ? []
      : selectKeptItems(trashItems.list(), metadata.name).map((item) => `trash item ${keyOf(item)}`);
  const depsFor = (pool: StoragePool): StoragePoolDeps => ({
    listOnlineMembers,
    hasMember: clusterView.hasMember,
    listUsers: () => [...references.listUsers(resource, pool.metadata), ...listKeptItems(pool)],
    listHolders: () => listMembersPendingCleanup(pool.status?.members, listOnlineMembers()),
  });
  return createController<StoragePool, StoragePoolDeps>(
    {
      resource,
      informer: storagePools,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [
        choosePoolKeeperStep,
        pruneRemovedMembersStep,
        inUseStep,
        poolHealthStep,
        poolOrNetworkReadyStep,
      ],
      deletionSteps: [choosePoolKeeperStep, pruneRemovedMembersStep, inUseStep],
      depsFor,
      alsoOn: [
        enqueueOnMemberAvailability(informers, storagePools, clock),
        enqueueOnUsedByChange(clusterView, resource, clock),
        enqueueOnChange(profiles, storagePools, clock, { when: hasSpecChanged }),
        enqueueOnOtherUserChange(clusterView, resource, clock),
        relatedKeys(trashItems, ({ before, after: item = before }) =>
          storagePools.get(item?.spec.pool ?? '')?.metadata.deletionTimestamp === undefined
            ? []
            : [item?.spec.pool ?? ''],
        ),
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
