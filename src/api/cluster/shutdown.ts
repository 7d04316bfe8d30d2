import type { Cluster, ClusterStatusShutdown } from '../generated/cluster.ts';

/** The condition reason of an instance that a shutdown of the cluster keeps stopped. */
export const shutdownReason = 'ClusterShutdown';

export const stoppedByShutdownCondition = {
  status: 'False',
  reason: shutdownReason,
  message: 'stopped until the shutdown of the cluster ends',
} as const;

export const defaultKillAfterSeconds = 600;

/** Returns the shutdown that has begun and has not ended. */
export function findShutdown(cluster: Cluster | undefined): ClusterStatusShutdown | undefined {
  const shutdown = cluster?.status?.shutdown;
  return shutdown?.state === 'Ended' ? undefined : shutdown;
}
