import { basename, dirname } from 'node:path';
import type { DiskSpace } from '../../../api/storage/disk-space.ts';
import { isVolumeId } from '../../shared/volume-id.ts';
import type { RuntimeSpec } from '../driver.ts';

/** Maps the mount points of an instance's root disk and writable volumes to their paths on the host. A VM's disks are opaque. */
export function listDiskPaths(spec: RuntimeSpec | undefined): ReadonlyMap<string, string> {
  if (spec === undefined) return new Map();
  const volumes = spec.devices.flatMap((device) =>
    device.type === 'directory' && device.isReadOnly !== true && isVolumeId(basename(dirname(device.base)))
      ? [[device.path, device.base] as const]
      : [],
  );
  return new Map([...(spec.machine === undefined ? [['/', spec.rootfs] as const] : []), ...volumes]);
}

/** Returns the usage by mount point, where the pool measures it. */
export function selectUsageByMountPoint(
  paths: ReadonlyMap<string, string>,
  spaces: ReadonlyMap<string, DiskSpace>,
): Readonly<Record<string, DiskSpace>> {
  return Object.fromEntries(
    [...paths].flatMap(([mountPoint, path]) => {
      const space = spaces.get(path);
      return space === undefined ? [] : [[mountPoint, space]];
    }),
  );
}
