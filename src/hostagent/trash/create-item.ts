import { ignoreReasons, isApiError } from '../../api/api-error.ts';
import { trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { systemNamespace } from '../../api/names.ts';
import { nameOrphanedItem } from '../../api/storage/trash.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';

/** Creates the item once. If its namespace is gone or being deleted, the item goes to the administrators. */
export async function createItem(
  clusterApi: ClusterApi,
  item: TrashItem,
  signal: AbortSignal,
): Promise<void> {
  const create = (one: TrashItem) =>
    clusterApi.create(trashItems, one, signal).catch(ignoreReasons('AlreadyExists'));
  await create(item).catch((error: unknown) => {
    const isTerminating =
      isApiError(error) &&
      error.status.details?.causes?.some(({ reason }) => reason === 'NamespaceTerminating');
    if (isTerminating !== true && !isApiError(error, 'NotFound')) throw error;
    const name = nameOrphanedItem(item.spec.of.namespace, item.metadata.name);
    return create({ ...item, metadata: { ...item.metadata, namespace: systemNamespace, name } });
  });
}
