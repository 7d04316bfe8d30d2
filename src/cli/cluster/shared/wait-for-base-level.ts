import { baseLevel } from '../../../api/cluster/feature-level.ts';
import type { Cluster } from '../../../api/generated/cluster.ts';
import { clusters } from '../../../api/generated/resources.ts';
import { clusterName } from '../../../api/names.ts';
import { watchUntil } from '../../../runtime/watch-until.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';

/** Waits up to 20 s: a cluster restored from an older release's backup gets this release's kinds shortly after it starts. */
export function waitForBaseLevel(connection: ClusterConnection): Promise<Cluster> {
  const endMs = performance.now() + 20_000;
  return watchUntil(connection, clusters, { name: clusterName }, (cluster) => {
    if (cluster !== undefined && (cluster.status?.featureLevel ?? 0) >= baseLevel) return cluster;
    if (performance.now() < endMs) return undefined;
    throw new Error(`this command needs feature level ${baseLevel}; upgrade all members first`);
  });
}
