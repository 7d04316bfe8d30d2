import type { StoragePoolSpec } from '../generated/storage-pool.ts';
import { driverHas } from './driver-capabilities.ts';

/** Whether every member sees the same volumes in a pool of this driver. */
export function isSharedDriver(driver: StoragePoolSpec['driver']): boolean {
  return driverHas(driver, 'shared');
}
