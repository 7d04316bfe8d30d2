import { posix } from 'node:path';
import type { DeviceSpec } from '../hostagent/device/driver.ts';
import type { FileOperation } from '../hostagent/instance/driver.ts';

/** A stopped container has only its root disk mounted. Returns the path of the first absent mount that the work would touch. */
export function findAbsentMount(devices: readonly DeviceSpec[], work: FileOperation): string | undefined {
  // Reading a tree that contains a mount is allowed, so that files can be rescued from an instance that cannot start.
  const changesTree = work.action === 'delete' ? work.isRecursive : work.action === 'unpack';
  return devices
    .filter((device) => device.type === 'directory' || device.type === 'tmpfs')
    .find(({ path }) => isWithin(work.path, path) || (changesTree && isWithin(path, work.path)))?.path;
}

function isWithin(path: string, directory: string): boolean {
  return posix.join(path, '/').startsWith(posix.join(directory, '/'));
}
