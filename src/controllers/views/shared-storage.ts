import type { Instance } from '../../api/generated/instance.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { volumesOf, type Devices } from '../../reconcilers/instance/devices.ts';
import type { ControllerInformers } from '../informers.ts';

/** Returns undefined for a pool that is local to each member. */
export function findSharedPool({ storagePools }: ControllerInformers, name = ''): StoragePool | undefined {
  const pool = storagePools.get(name);
  return pool !== undefined && isSharedDriver(pool.spec.driver) ? pool : undefined;
}

/** Returns the instance's volumes that have been created in shared pools. */
export function listSharedVolumes(
  informers: ControllerInformers,
  instance: Instance,
  devices: Devices,
): readonly StorageVolume[] {
  return volumesOf(devices)
    .toSorted()
    .flatMap((name) => informers.storageVolumes.get(keyInNamespaceOf(instance, name)) ?? [])
    .filter(
      ({ spec, status }) => status?.path !== undefined && findSharedPool(informers, spec.pool) !== undefined,
    );
}
