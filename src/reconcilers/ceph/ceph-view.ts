import type { CephCluster, CephClusterStatusReport } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member } from '../../api/generated/member.ts';

/** The inputs of the CephCluster and CephDisk steps. */
export interface CephDeps {
  readonly getCluster: () => CephCluster | undefined;
  readonly listDisks: () => readonly CephDisk[];
  readonly listMembers: () => readonly Member[];
  /** Returns the names of the StoragePools on the managed Ceph cluster. */
  readonly listPools: () => readonly string[];
  /** Whether the whole cluster is being shut down. */
  readonly isShuttingDown?: () => boolean;
  readonly now: () => number;
}

/** Returns Ceph's status if the keeper, the member that polls Ceph, wrote it and its last query succeeded. Else undefined. */
export function findValidCephStatus(cluster: CephCluster | undefined): CephClusterStatusReport | undefined {
  const { keeper, report } = cluster?.status ?? {};
  return report?.by === keeper && report?.problem === undefined ? report : undefined;
}
