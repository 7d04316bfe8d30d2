import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';

export async function getInstance(
  { clusterApi, namespace, signal }: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  name: string,
): Promise<Instance> {
  const found = await clusterApi.get(instances, { namespace, name }, signal);
  if (found !== undefined) return found;
  const { items } = await clusterApi.list(instances, { namespace }, signal);
  const names = items.map(({ metadata }) => metadata.name).join(', ') || 'none';
  throw new UsageError(`instance "${name}" does not exist in namespace ${namespace}; available: ${names}`);
}
