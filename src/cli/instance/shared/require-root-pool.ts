import { storagePools } from '../../../api/generated/resources.ts';
import { describeNoRootPool } from '../../../api/storage/describe-no-root-pool.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { listIfAllowed } from './require-existing.ts';

/** Rejects a pool that cannot hold root disks. Its driver never changes, so the instance would wait forever. */
export async function requireRootPool(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  name: string | undefined,
): Promise<void> {
  const known = await listIfAllowed(connection, storagePools, '');
  const refusal = describeNoRootPool(known?.find(({ metadata }) => metadata.name === name));
  if (refusal !== undefined) throw new UsageError(refusal);
}
