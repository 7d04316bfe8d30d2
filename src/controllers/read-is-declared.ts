import { isDeclared } from '../api/declared/declaring-managers.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';

/** Whether a manifest declares the object. Asks the API, because informers drop the field managers. */
export async function readIsDeclared<T extends KubernetesObject>(
  clusterApi: Pick<ClusterReader, 'get'>,
  resource: Resource<T>,
  { metadata }: T,
  signal: AbortSignal,
): Promise<boolean> {
  const live = await clusterApi.get(resource, metadata, signal);
  return live !== undefined && isDeclared(live);
}
