import type { StoragePoolSpec } from '../generated/storage-pool.ts';

/** Whether every member sees the same volumes in a pool of this driver. */
export function isSharedDriver(driver: StoragePoolSpec['driver']): boolean {
  return driver === 'ceph' || driver === 'cephfs' || driver === 'nfs';
}
