import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { ObjectName, Resource } from '../api/resource.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import type { ClusterWriter, DeleteOptions } from './cluster-api.ts';

/** Deletes an object that holds no user data. Its disk skips the trash, unless the client lacks the permission to purge. */
export async function deleteTemporaryObject(
  clusterApi: Pick<ClusterWriter, 'delete'>,
  resource: Resource<KubernetesObject>,
  { name, ...options }: DeleteOptions & { readonly name: ObjectName },
  signal: AbortSignal,
): Promise<void> {
  const purge = resource.kind in snapshotSources;
  try {
    await clusterApi.delete(resource, name, { ...options, purge }, signal);
  } catch (error) {
    if (!purge || !isApiError(error, 'Forbidden')) throw error;
    await clusterApi.delete(resource, name, options, signal);
  }
}
