import { ignoreReasons } from '../../api/api-error.ts';
import type { OperationSpec } from '../../api/generated/operation.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import type { ClusterConnection } from './cluster-connection.ts';

/** Lists the namespace's instances or volumes, or only the named one for a user who may see no others. */
export async function listInstancesOrVolumes(
  { clusterApi, namespace, signal }: ClusterConnection,
  { kind, name }: OperationSpec['of'],
): Promise<readonly KubernetesObject[]> {
  const resource = snapshotSources[kind];
  const listed = await clusterApi
    .list<KubernetesObject>(resource, { namespace }, signal)
    .catch(ignoreReasons('Forbidden'));
  if (listed !== undefined) return listed.items;
  const own = await clusterApi
    .get<KubernetesObject>(resource, { namespace, name }, signal)
    .catch(ignoreReasons('Forbidden'));
  return own === undefined ? [] : [own];
}
