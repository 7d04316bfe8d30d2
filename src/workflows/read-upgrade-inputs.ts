import type { UpgradeInputs } from '../api/cluster/upgrade.ts';
import { listJoinedMembers } from '../api/cluster/member-state.ts';
import { findShutdown } from '../api/cluster/shutdown.ts';
import { cephClusters, clusters, members, storagePools } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';

/** Reads from the API rather than a cache, because the result decides whether a host is taken down. */
export async function readUpgradeInputs(
  clusterApi: ClusterReader,
  signal: AbortSignal,
): Promise<UpgradeInputs> {
  const [all, pools, cephs, cluster] = await Promise.all([
    clusterApi.list(members, {}, signal),
    clusterApi.list(storagePools, {}, signal),
    clusterApi.list(cephClusters, {}, signal),
    clusterApi.get(clusters, { name: clusterName }, signal),
  ]);
  return {
    members: listJoinedMembers(all.items),
    storage: [...cephs.items, ...pools.items],
    isShuttingDown: findShutdown(cluster) !== undefined,
  };
}
