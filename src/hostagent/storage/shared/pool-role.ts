import type { StoragePool } from '../../../api/generated/storage-pool.ts';
import { isSharedDriver } from '../../../api/storage/is-shared-driver.ts';

/**
 * Returns this member's role for a pool. A member is the `owner` of a local pool. A shared pool is created, cleaned up and
 * deleted by one member, its `keeper`. Every other member is a `guest`, and only opens the pool.
 */
export function findPoolRole(
  { spec, status }: StoragePool,
  memberName: string,
): 'guest' | 'keeper' | 'owner' {
  if (!isSharedDriver(spec.driver)) return 'owner';
  return status?.keeper === memberName ? 'keeper' : 'guest';
}

/** Whether the keeper has to delay the pool's deletion, because other members still have the pool open. */
export function deletionAwaitsOtherMembers(pool: StoragePool, memberName: string): boolean {
  return (
    findPoolRole(pool, memberName) === 'keeper' &&
    (pool.status?.members ?? []).some(({ name }) => name !== memberName)
  );
}
