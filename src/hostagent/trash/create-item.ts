import { ignoreReasons, isApiError } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { systemNamespace } from '../../api/names.ts';
import { nameOrphanedItem, isStrayItem, readManifest } from '../../api/storage/trash.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { type DiskOwner, nameItem } from './build-item.ts';

/** Creates the item once. If its namespace is gone or being deleted, the item goes to the administrators. */
export async function createItem(
  clusterApi: ClusterApi,
  item: TrashItem,
  signal: AbortSignal,
): Promise<void> {
  const create = (one: TrashItem) =>
    clusterApi.create(trashItems, one, signal).catch(ignoreReasons('AlreadyExists'));
  const name = nameOrphanedItem(item.spec.of.namespace, item.metadata.name);
  const orphaned = { ...item, metadata: { ...item.metadata, namespace: systemNamespace, name } };
  await create((await isOfFormerNamespace(clusterApi, item, signal)) ? orphaned : item).catch(
    (error: unknown) => {
      const isTerminating =
        isApiError(error) &&
        error.status.details?.causes?.some(({ reason }) => reason === 'NamespaceTerminating');
      if (isTerminating !== true && !isApiError(error, 'NotFound')) throw error;
      return create(orphaned);
    },
  );
}

/**
 * Returns the item that an earlier attempt has created for this disk. Its reason, and so its name, may differ: a swap can
 * end between two attempts, after which the disk looks like a stray.
 */
export async function findItemOfDisk(
  clusterApi: ClusterApi,
  owner: DiskOwner,
  { disk, member }: Pick<TrashItem['spec'], 'disk' | 'member'>,
  signal: AbortSignal,
): Promise<TrashItem | undefined> {
  const { namespace = 'default' } = owner.metadata;
  for (const reason of ['Swapped', 'Stray'] as const) {
    const name = nameItem(owner, { disk, member, reason });
    const found = await clusterApi.get(trashItems, { namespace, name }, signal);
    if (found?.spec.disk === disk && found.spec.member === member) return found;
  }
  return undefined;
}

/** A stray can outlive its namespace, and a later one of that name may be another tenant's. */
async function isOfFormerNamespace(
  clusterApi: ClusterApi,
  item: TrashItem,
  signal: AbortSignal,
): Promise<boolean> {
  if (!isStrayItem(item)) return false;
  const home = await clusterApi.get(namespaces, { name: item.spec.of.namespace }, signal);
  return (readManifest(item).metadata.creationTimestamp ?? '') < (home?.metadata.creationTimestamp ?? '');
}
