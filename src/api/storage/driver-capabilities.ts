import type { StoragePool, StoragePoolSpec } from '../generated/storage-pool.ts';

/** What code outside `hostagent/storage` may know of a storage driver. */
export type DriverCapability =
  /** Every member sees the same volumes. */
  | 'shared'
  /** Several members can mount one volume at once. */
  | 'multiMount'
  | 'rootDisks'
  /** A copy within the pool takes no space at first. */
  | 'clones'
  /** A volume can be renamed away from its snapshots. */
  | 'separateSnapshots'
  | 'nestedSubvolumes'
  /** Without a source, the pool is created in a file of `spec.size`. */
  | 'loopFile'
  /** A source that is no path names an existing volume group or dataset. */
  | 'namedSource'
  /** One fast command measures the pool. */
  | 'cheapUsage'
  /** A size limit needs no project quotas in the host's file system. */
  | 'ownQuotas';

const usual = ['rootDisks', 'separateSnapshots', 'ownQuotas'] as const;

export const driverCapabilities: Partial<Record<StoragePoolSpec['driver'], readonly DriverCapability[]>> = {
  btrfs: [...usual, 'clones', 'loopFile', 'nestedSubvolumes', 'cheapUsage'],
  ceph: [...usual, 'clones', 'shared'],
  cephfs: ['ownQuotas', 'shared', 'multiMount'],
  dir: ['rootDisks', 'separateSnapshots', 'cheapUsage'],
  lvm: [...usual, 'clones', 'loopFile', 'namedSource'],
  nfs: [...usual, 'shared'],
  zfs: [...usual, 'clones', 'loopFile', 'namedSource'],
};
const byName = new Map(Object.entries(driverCapabilities));

export function driverHas(driver: string | undefined, capability: DriverCapability): boolean {
  return byName.get(driver ?? '')?.includes(capability) === true;
}

/** A pool that is not known counts as one of the default driver. */
export function poolHas(pool: StoragePool | undefined, capability: DriverCapability): boolean {
  return driverHas(pool?.spec.driver ?? 'dir', capability);
}
