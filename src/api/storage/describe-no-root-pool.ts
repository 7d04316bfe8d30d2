import type { StoragePool } from '../generated/storage-pool.ts';

/** Why no root disk can be in this pool, where that is so. */
export function describeNoRootPool(pool: StoragePool | undefined): string | undefined {
  return pool?.spec.driver === 'cephfs'
    ? `pool ${pool.metadata.name} is on CephFS and cannot hold root disks; use a pool with the driver ceph`
    : undefined;
}
