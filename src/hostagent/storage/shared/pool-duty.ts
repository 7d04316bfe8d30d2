import type { StoragePool } from '../../../api/generated/storage-pool.ts';
import { isSharedDriver } from '../../../api/storage/is-shared-driver.ts';

/**
 * `owner`: the pool is local. A shared pool is created, cleaned up and deleted by its `keeper`, and only opened
 * by a `guest`.
 */
export function evaluateDuty(
  { spec, status }: StoragePool,
  memberName: string,
): 'guest' | 'keeper' | 'owner' {
  if (!isSharedDriver(spec.driver)) return 'owner';
  return status?.keeper === memberName ? 'keeper' : 'guest';
}

/** The keeper does not delete a pool that other members still have open. */
export function waitsForGuests(pool: StoragePool, memberName: string): boolean {
  return (
    evaluateDuty(pool, memberName) === 'keeper' &&
    (pool.status?.members ?? []).some(({ name }) => name !== memberName)
  );
}
