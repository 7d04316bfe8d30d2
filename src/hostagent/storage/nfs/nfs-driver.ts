import { createBlockDriver } from '../block/block-driver.ts';
import type { StorageDriver } from '../driver.ts';
import type { MountedTools } from '../mounted/pool-work.ts';
import { createNfsDevices } from './nfs-devices.ts';
import type { NfsPlaces } from './nfs-tools.ts';

export function createNfsDriver(deps: NfsPlaces & Omit<MountedTools, 'fileSystems'>): StorageDriver {
  const devices = createNfsDevices(deps);
  return createBlockDriver({ ...deps, devices, name: 'nfs', defaultSource: (_directory, name) => name });
}
