import type { StoragePool } from '../generated/storage-pool.ts';

/** Returns why the pool cannot hold root disks, or undefined if it can. */
export function describeNoRootPool(pool: StoragePool | undefined): string | undefined {
  return pool?.spec.driver === 'cephfs'
    ? `pool ${pool.metadata.name} is on CephFS and cannot hold root disks; use a pool with the driver ceph`
    : undefined;
}
