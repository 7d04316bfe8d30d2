import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../api/generated/cluster.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import type { ClusterConnection } from '../cluster-connection.ts';

/** Waits up to 20 s: a cluster restored from an older release's backup raises its level shortly after it starts. */
export async function requireFeatureLevel(
  { clusterApi, signal }: ClusterConnection,
  level: number,
  command: string,
): Promise<Cluster> {
  for (const endMs = performance.now() + 20_000; performance.now() < endMs;) {
    const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
    if (cluster !== undefined && (cluster.status?.featureLevel ?? 0) >= level) return cluster;
    await sleep(300, undefined, { signal });
  }
  throw new Error(`"muster ${command}" needs feature level ${level}; upgrade all online members first`);
}
