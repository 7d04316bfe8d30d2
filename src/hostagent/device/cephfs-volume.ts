import { join } from 'node:path';
import type { InstanceDeviceDisk } from '../../api/generated/instance.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { withManagedConfig } from '../storage/ceph/format-config.ts';
import { describeCephFuse, describeMachineFuse, locateInCephfs } from '../storage/ceph/fs/ceph-fuse.ts';
import { volumesDirectory } from '../storage/pool-files.ts';
import { volumeIdOf } from '../shared/volume-id.ts';
import type { DeviceProblem, ResolvedDisk } from './driver.ts';
import { resolveVolume } from './volume.ts';

interface CephfsVolume {
  readonly volume: StorageVolume;
  readonly pool: StoragePool;
  readonly isMachine: boolean;
  /** This member's configuration file for the managed Ceph cluster. */
  readonly cephConfigFile: string | undefined;
}

/** Resolves to the same device on every member, regardless of which member manages the volume. */
export function resolveCephfsVolume(
  id: string,
  disk: InstanceDeviceDisk,
  { volume, pool, isMachine, cephConfigFile }: CephfsVolume,
): DeviceProblem | ResolvedDisk {
  const found = resolveVolume(id, disk, volume);
  if ('reason' in found) return found;
  if (found.spec.type !== 'directory')
    return {
      reason: 'NotServed',
      message: `volume ${volume.metadata.name} is on CephFS and can only be mounted, so its disk device needs a path`,
    };
  const cephfs = withManagedConfig(pool.spec.cephfs, cephConfigFile);
  const base = join(
    locateInCephfs(pool.metadata.name, cephfs),
    volumesDirectory,
    volumeIdOf(volume),
    'rootfs',
  );
  const server = (isMachine ? describeMachineFuse : describeCephFuse)(cephfs, base);
  return { type: 'disk', spec: { ...found.spec, base, server } };
}
