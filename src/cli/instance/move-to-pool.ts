import type { Instance } from '../../api/generated/instance.ts';
import { storagePools } from '../../api/generated/resources.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { runOperation } from '../shared/run-operation.ts';
import { listIfAllowed, requireExisting } from './shared/require-existing.ts';
import { requireRootPool } from './shared/require-root-pool.ts';
import type { WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Moves the root disk to another pool on the same member. */
export async function moveToPool(
  connection: ClusterConnection,
  instance: Instance,
  pool: string,
  flags: WaitFlags,
): Promise<void> {
  await requireExisting(connection, connection.namespace, [['storage pool', storagePools, [pool]]]);
  await requireRootPool(connection, pool);
  await requireLocalPools(connection, instance, pool);
  await runOperation(connection, instance, { action: 'Move', pool }, flags);
  if (flags.wait !== false) console.error(`${instance.metadata.name} is in pool ${pool}`);
}

async function requireLocalPools(
  connection: ClusterConnection,
  { metadata, status }: Instance,
  name: string,
): Promise<void> {
  const pool = (await listIfAllowed(connection, storagePools, ''))?.find((one) => one.metadata.name === name);
  if (status?.sharedPool !== undefined || (pool !== undefined && isSharedDriver(pool.spec.driver)))
    throw new UsageError(
      `${metadata.name} can enter or leave a shared pool only by moving to another member; add --target with another member than ${status?.member ?? 'its own'}`,
    );
  if (pool !== undefined && status?.member !== undefined && !isCreatedOnMember(pool, status.member))
    throw new UsageError(`member ${status.member} does not have pool ${name}; add --target MEMBER`);
}
