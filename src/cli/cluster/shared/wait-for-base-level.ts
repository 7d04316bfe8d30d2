import { hasFeature, describeMissingFeature, type Feature } from '../../../api/cluster/features.ts';
import type { Cluster } from '../../../api/generated/cluster.ts';
import { clusters } from '../../../api/generated/resources.ts';
import { clusterName } from '../../../api/names.ts';
import { watchUntil } from '../../../runtime/watch-until.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';

/** Waits up to 20 s: a cluster restored from an older release's backup raises its level shortly after it starts. */
export function requireFeatureLevel(
  connection: ClusterConnection,
  feature: Feature,
  command: string,
): Promise<Cluster> {
  const endMs = performance.now() + 20_000;
  return watchUntil(connection, clusters, { name: clusterName }, (cluster) => {
    if (cluster !== undefined && hasFeature(cluster.status, feature)) return cluster;
    if (performance.now() < endMs) return undefined;
    throw new Error(`"muster ${command}" ${describeMissingFeature(cluster?.status, feature)}`);
  });
}
