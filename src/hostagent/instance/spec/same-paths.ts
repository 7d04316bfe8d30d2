import { normalizePath } from '../../../api/instance/device-paths.ts';
import type { DeviceSpec } from '../../device/driver.ts';
import type { InstanceSpec } from '../driver.ts';

/**
 * Returns the path of a new device if another mount stays at that very path. A live attach would always end up on top, which
 * at a boot depends on the order of the devices. Admission cannot reject this, because the other one may be a profile's.
 */
export function findTakenPath(
  device: DeviceSpec,
  staying: readonly DeviceSpec[],
  { fileDirectories = [] }: InstanceSpec,
): string | undefined {
  const path = findDiskPath(device);
  const taken = [...staying.map(findDiskPath), ...fileDirectories.map(normalizePath)];
  return taken.includes(path) ? path : undefined;
}

function findDiskPath(device: DeviceSpec): string | undefined {
  return device.type === 'directory' || device.type === 'tmpfs' ? normalizePath(device.path) : undefined;
}
