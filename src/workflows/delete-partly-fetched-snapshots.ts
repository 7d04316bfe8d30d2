import { snapshots } from '../api/generated/resources.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';

/**
 * For a promotion: deletes the snapshots still being fetched from the former primary. They can never be applied, and would
 * keep their disks busy.
 */
export async function deletePartlyFetchedSnapshots(
  clusterApi: Pick<ClusterApi, 'delete' | 'list'>,
  namespace: string,
  signal: AbortSignal,
): Promise<void> {
  for (const { metadata, spec, status } of (await clusterApi.list(snapshots, { namespace }, signal)).items) {
    if (spec.from !== undefined && status?.takenAt === undefined)
      await clusterApi.delete(snapshots, metadata, {}, signal);
  }
}
