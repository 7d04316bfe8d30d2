import type { UpgradeWorld } from '../api/cluster/upgrade.ts';
import { cephClusters, members, storagePools } from '../api/generated/resources.ts';
import type { ClusterReader } from './cluster-api.ts';

/** From the API and not from a cache: a host is switched off on the strength of it. */
export async function readUpgradeWorld(
  clusterApi: ClusterReader,
  signal: AbortSignal,
): Promise<UpgradeWorld> {
  const [all, pools, cephs] = await Promise.all([
    clusterApi.list(members, {}, signal),
    clusterApi.list(storagePools, {}, signal),
    clusterApi.list(cephClusters, {}, signal),
  ]);
  return { members: all.items, storage: [...cephs.items, ...pools.items] };
}
