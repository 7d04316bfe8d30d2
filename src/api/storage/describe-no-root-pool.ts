import type { StoragePool } from '../generated/storage-pool.ts';
import { poolHas } from './driver-capabilities.ts';

/** Returns why the pool cannot hold root disks, or undefined if it can. */
export function describeNoRootPool(pool: StoragePool | undefined): string | undefined {
  return pool !== undefined && !poolHas(pool, 'rootDisks')
    ? `pool ${pool.metadata.name} is on CephFS and cannot hold root disks; use a pool with the driver ceph`
    : undefined;
}
