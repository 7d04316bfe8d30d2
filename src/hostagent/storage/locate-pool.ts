import { HostError } from '../exec/host-error.ts';
import type { PoolRef, StorageDriver } from './driver.ts';

export type StorageDrivers = Readonly<
  Partial<Record<StorageDriver['name'], StorageDriver>> & Record<'btrfs' | 'dir', StorageDriver>
>;

export interface LocatedPool {
  readonly pool: PoolRef;
  readonly driver: StorageDriver;
}

/** Resolves a pool's record to its driver and reference. */
export function locatePool(
  drivers: StorageDrivers,
  name: string,
  record: Omit<PoolRef, 'name'> & { readonly driver: StorageDriver['name'] },
): LocatedPool {
  const { uid, source, settings, member } = record;
  const driver = drivers[record.driver];
  if (driver === undefined)
    throw new HostError('NotSupported', `using pool ${name}: this member has no driver ${record.driver}`);
  return { driver, pool: { name, uid, source, settings, member } };
}
