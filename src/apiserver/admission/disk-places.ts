import type { Instance } from '../../api/generated/instance.ts';
import { profiles, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import type { StoragePoolStatusMember } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import type { StoreView } from './store-view.ts';

export type Disk = Instance | StorageVolume;

export function isVolume(disk: Disk): disk is StorageVolume {
  return disk.kind === storageVolumes.kind;
}

export function findPool(view: StoreView, disk: Disk): string | undefined {
  return isVolume(disk)
    ? disk.spec.pool
    : findRootDisk(
        expandWithExistingProfiles(disk, (name) => view.get(profiles, { ...disk.metadata, name })).devices,
      )?.pool;
}

export function findPoolMemberStatus(
  view: StoreView,
  pool: string,
  member: string | undefined,
): StoragePoolStatusMember | undefined {
  return view.get(storagePools, { name: pool })?.status?.members?.find(({ name }) => name === member);
}
