import { cephDisks, instances, members, networks, storagePools } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { cloudObjectNames } from '../api/names.ts';
import { parseKey } from '../api/resource.ts';
import { cephName, findDiskShortageAfterRemoval } from '../api/storage/ceph.ts';
import { isStrayItem } from '../api/storage/trash.ts';
import { nowLowerBound } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import type { DecommissionDeps } from '../reconcilers/member/decommission.ts';
import { dropTrashItem } from '../workflows/drop-trash-item.ts';
import type { ControllerTools } from './controller.ts';
import type { ClusterView } from './views/cluster-view.ts';

/**
 * How long a removal waits for the member to erase its trash. An offline member erases nothing, and must not block the
 * removal forever.
 */
const erasureMs = 60_000;

const tombstone = { cause: 'MemberRemoved' } as const;

/** Creates the functions with which the removal of a member changes other objects. */
export function createRemovalActions(
  { informers }: ClusterView,
  { clock, clusterApi, events }: ControllerTools,
) {
  const cephDisksOn = (member: string) =>
    informers.cephDisks.list().filter(({ spec }) => spec.member === member);
  return {
    cephDisksOn,
    findCephLack: (member) =>
      findDiskShortageAfterRemoval(member, informers.cephClusters.get(cephName), informers.cephDisks.list()),
    async deleteCephDisks(member, signal) {
      for (const { metadata } of cephDisksOn(member))
        if (!isDeleting(metadata)) await clusterApi.delete(cephDisks, metadata, { tombstone }, signal);
    },
    async emptyTrash(member, signal) {
      // A stray stays on its host.
      const items = informers.trashItems
        .list()
        .filter((one) => one.spec.member === member && !isStrayItem(one));
      for (const item of items.filter(({ metadata }) => !isDeleting(metadata)))
        await dropTrashItem({ clusterApi, events }, item, `member ${member} is removed`, signal);
      return items.every(
        ({ metadata }) => nowLowerBound(clock) - Date.parse(metadata.deletionTimestamp ?? '') > erasureMs,
      );
    },
    async dropCloudEntries(member, signal) {
      for (const [resource, object] of [
        [storagePools, informers.storagePools.get(cloudObjectNames.localPool)],
        [networks, informers.networks.get(cloudObjectNames.uplink)],
      ] as const) {
        const entries: readonly { readonly name: string }[] = object?.spec.members ?? [];
        const spec = { members: entries.filter(({ name }) => name !== member) };
        if (object === undefined || spec.members.length === entries.length) continue;
        const { name, resourceVersion } = object.metadata;
        const patch = { metadata: { resourceVersion }, spec };
        await clusterApi.mergePatch<KubernetesObject>(resource, { name }, patch, {}, signal);
      }
    },
    deleteInstance: (key, signal) => clusterApi.delete(instances, parseKey(key), {}, signal),
    // The deletion is conditional on the resourceVersion, because the removal may just have been cancelled.
    deleteMember: ({ metadata: { name, resourceVersion = '' } }, signal) =>
      clusterApi.delete(members, { name }, { resourceVersion, tombstone }, signal),
  } satisfies Partial<DecommissionDeps>;
}
