import { findGrantedPath, type HostAccess } from '../../api/instance/host-access.ts';
import type { InstanceDeviceDisk } from '../../api/generated/instance.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import { findStandardDeviceNode } from '../../api/instance/standard-nodes.ts';
import type { DeviceDriver, DirectorySpec, ResolvedDisk, TmpfsSpec } from './driver.ts';

/**
 * Resolves a disk that is not a pool's volume: a tmpfs or a host directory. Returns undefined if the directory
 * is not granted.
 */
export function resolveDisk(
  id: string,
  {
    path = '',
    source = '',
    size = '0',
    propagation,
    readOnly,
    recursive,
    required,
    shifted,
    ...others
  }: InstanceDeviceDisk,
  access: HostAccess,
): ResolvedDisk | undefined {
  if (source === 'tmpfs:')
    return {
      type: 'disk',
      spec: { type: 'tmpfs', id, path, sizeBytes: parseBytes(size), ...readTmpfsAccess(others) },
    };
  const base = findGrantedPath(access, source);
  if (base === undefined) return undefined;
  const below = source.slice(base.length).replace(/^\//, '');
  const spec: DirectorySpec = {
    type: 'directory',
    id,
    path,
    base,
    source: below === '' ? '.' : below,
    ...(readOnly === true ? { isReadOnly: true } : {}),
    ...(shifted === true ? { isShifted: true } : {}),
    ...(recursive === true ? { isRecursive: true } : {}),
    ...(propagation === 'rslave' ? { followsMounts: true } : {}),
    ...(required === false ? { isOptional: true } : {}),
  };
  return { type: 'disk', spec };
}

/**
 * Returns the tmpfs's owner and mode, or nothing for the defaults. An earlier release stored no such field, so its tmpfs would
 * otherwise look changed, and be emptied by a remount.
 */
function readTmpfsAccess({ mode, uid, gid }: InstanceDeviceDisk): Pick<TmpfsSpec, 'access'> {
  if ((mode ?? uid ?? gid) === undefined) return {};
  return { access: { mode: mode ?? '755', uid: uid ?? 0, gid: gid ?? 0 } };
}

/** Disks need no preparation on the host. A missing directory is detected when it is mounted, by a process that may hang. */
export function createDiskDriver(): DeviceDriver<ResolvedDisk> {
  return {
    attach({ spec }) {
      if (spec.type === 'tmpfs')
        return Promise.resolve([
          {
            kind: 'tmpfs',
            target: spec.path,
            sizeBytes: spec.sizeBytes,
            ...(spec.access && { access: spec.access }),
          },
        ]);
      // If the source is a standard device node, create the node in the container, because disks are mounted with `nodev`.
      const node = findStandardDeviceNode(`${spec.base}/${spec.source}`);
      if (node !== undefined)
        return Promise.resolve([
          { kind: 'node', isBlock: false, target: spec.path, ...node, mode: '0666', uid: 0, gid: 0 },
        ]);
      const { type: kind, id, path: target, server, isReadOnly = false, isShifted = false, ...rest } = spec;
      const served = server && { server: { id, words: server } };
      return Promise.resolve([{ kind, target, isReadOnly, isShifted, ...served, ...rest }]);
    },
  };
}
