import { normalizePath } from '../../../api/instance/device-paths.ts';
import type { DeviceSpec } from '../../device/driver.ts';
import type { InstanceSpec } from '../driver.ts';

/**
 * Returns the path of a new device if another mount stays at exactly that path. A live attach would always cover the
 * other mount, whereas at boot the order of the devices decides. Admission cannot reject this, because the other device
 * may come from a profile.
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
