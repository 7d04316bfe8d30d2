import { dirname } from 'node:path';
import type { StoragePoolSpec } from '../api/generated/storage-pool.ts';
import { driverHas } from '../api/storage/driver-capabilities.ts';
import type { LxdPool, Translation } from './lxd-objects.ts';
import { selectPoolKeys } from './pool-settings.ts';
import { pickDescription, translateConfig } from './translate-config.ts';

const drivers = ['btrfs', 'ceph', 'cephfs', 'dir', 'lvm', 'zfs'] as const;

/** The keys that the new pool of each driver takes over. */
const carried: Readonly<Record<string, RegExp>> = {
  ceph: /^(ceph\.(cluster_name|osd\.data_pool_name|osd\.pg_num|user\.name)|volume\.size)$/,
  cephfs: /^cephfs\.(cluster_name|user\.name)$/,
  lvm: /^volume\.size$/,
};
// These keys locate the old pool's storage, which the new pool does not share.
const needless = /^(source|size|zfs\.pool_name|lvm\.(vg|thinpool)_name|ceph\.osd\.pool_name|cephfs\.path)=/;

/**
 * Plans a pool of the same driver beside the old one, never inside it: deleting the old pool wipes its whole backing
 * storage. Returns undefined if Muster does not support the driver.
 */
export function translatePool(
  pool: LxdPool,
  name: string,
  nameMember: (name: string) => string,
): Translation<StoragePoolSpec> | undefined {
  const driver = drivers.find((known) => known === pool.driver);
  if (driver === undefined) return undefined;
  const rules = {
    keys: selectPoolKeys((key) => carried[driver]?.test(key) === true),
    free: /^user\./,
    needless,
  };
  const { spec, left } = translateConfig(pool.config ?? {}, rules) as Translation<Partial<StoragePoolSpec>>; // the rules determine the shape
  const fileSystem = pool.config?.['cephfs.path']?.replace(/\/.*/s, '');
  const configs = Object.entries(pool.memberConfigs);
  const size = configs.map(([, config]) => config['size']).find(Boolean);
  const members = configs.flatMap(([member, { source = '', size: ownSize }]) => {
    const directory = driver === 'btrfs' ? findDirectoryBeside(source) : undefined;
    if (directory !== undefined) return { name: nameMember(member), source: `${directory}/muster-${name}` };
    return ownSize && ownSize !== size && driverHas(driver, 'loopFile')
      ? { name: nameMember(member), size: ownSize }
      : [];
  });
  return {
    spec: {
      driver,
      ...pickDescription(pool),
      ...spec,
      ...(size !== undefined && driverHas(driver, 'loopFile') && { size }),
      ...(driver === 'ceph' && { ceph: { ...spec.ceph, osdPool: `muster-${name}` } }),
      ...(driver === 'cephfs' && {
        cephfs: { ...spec.cephfs, ...(fileSystem && { fileSystem }), path: `/muster-${name}` },
      }),
      ...(members.length > 0 && { members }),
    },
    left,
  };
}

/** For a pool in a btrfs directory, returns a directory on the same file system, so that disks can share extents. */
function findDirectoryBeside(source: string): string | undefined {
  if (!source.startsWith('/') || source.startsWith('/dev/') || source.endsWith('.img')) return undefined;
  const directory = dirname(source.replace(/\/storage-pools\/[^/]+$/, ''));
  // A directory under /var/snap is deleted with the snap.
  if (directory.startsWith('/var/snap/')) return '/var/lib';
  return directory === '/' ? undefined : directory;
}
