import { createBlockDriver } from '../block/block-driver.ts';
import type { StorageDriver } from '../driver.ts';
import type { MountedTools } from '../mounted/pool-call-context.ts';
import { createNfsDevices } from './nfs-devices.ts';
import type { NfsPaths } from './nfs-tools.ts';

export function createNfsDriver(deps: NfsPaths & Omit<MountedTools, 'fileSystems'>): StorageDriver {
  const devices = createNfsDevices(deps);
  return createBlockDriver({ ...deps, devices, name: 'nfs', defaultSource: (_directory, name) => name });
}
