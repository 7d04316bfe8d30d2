import { posix } from 'node:path';
import type { DeviceSpec } from '../hostagent/device/driver.ts';
import type { FileWork } from '../hostagent/instance/driver.ts';

/** Of a stopped container only the root disk is there. This is the first mount that the work would miss, by its path inside. */
export function findAbsentMount(devices: readonly DeviceSpec[], work: FileWork): string | undefined {
  // A tree around a mount may be read: that is how the files of one that cannot start are saved.
  const changesTree = work.action === 'delete' ? work.isRecursive : work.action === 'unpack';
  return devices
    .filter((device) => device.type === 'directory' || device.type === 'tmpfs')
    .find(({ path }) => isWithin(work.path, path) || (changesTree && isWithin(path, work.path)))?.path;
}

function isWithin(path: string, directory: string): boolean {
  return posix.join(path, '/').startsWith(posix.join(directory, '/'));
}
