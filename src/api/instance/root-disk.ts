import type { InstanceDevice } from '../generated/instance.ts';

/** The disk that holds the root file system. */
export function findRootDisk(devices: ReadonlyMap<string, InstanceDevice>): InstanceDevice['disk'] {
  return [...devices.values()].find(({ type, disk }) => type === 'disk' && disk?.path === '/')?.disk;
}
