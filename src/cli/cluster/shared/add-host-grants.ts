import { isDeepStrictEqual } from 'node:util';
import { clusters } from '../../../api/generated/resources.ts';
import type { HostGrant } from '../../../api/instance/host-access.ts';
import { clusterName } from '../../../api/names.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { retryOnConflict } from '../../../runtime/retry-on-conflict.ts';

/** Appends the grants that `spec.hostAccess` of the Cluster lacks, and reports each. */
export async function addHostGrants(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  grants: readonly HostGrant[],
): Promise<void> {
  if (grants.length === 0) return;
  await retryOnConflict(async () => {
    const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
    const granted = cluster?.spec?.hostAccess ?? [];
    const missing = grants.filter((grant) => !granted.some((one) => isDeepStrictEqual(one, grant)));
    if (missing.length === 0) return;
    const patch = {
      metadata: { resourceVersion: cluster?.metadata.resourceVersion },
      spec: { hostAccess: [...granted, ...missing] },
    };
    await clusterApi.mergePatch(clusters, { name: clusterName }, patch, {}, signal);
    for (const grant of missing)
      console.error(`added to spec.hostAccess of the Cluster: ${JSON.stringify(grant)}`);
  });
}
