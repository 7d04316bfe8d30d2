import { normalizePath } from './device-paths.ts';

/** The character devices that every container can open. Linux fixes their numbers. */
const standardNodes: ReadonlyMap<string, { readonly major: number; readonly minor: number }> = new Map([
  ['/dev/null', { major: 1, minor: 3 }],
  ['/dev/zero', { major: 1, minor: 5 }],
  ['/dev/full', { major: 1, minor: 7 }],
  ['/dev/random', { major: 1, minor: 8 }],
  ['/dev/urandom', { major: 1, minor: 9 }],
  ['/dev/net/tun', { major: 10, minor: 200 }],
  ['/dev/fuse', { major: 10, minor: 229 }],
]);

/** Returns the device numbers if the host path is a node that every container has, and that a disk may therefore name. */
export function findStandardDeviceNode(
  path: string,
): { readonly major: number; readonly minor: number } | undefined {
  return standardNodes.get(normalizePath(path));
}
