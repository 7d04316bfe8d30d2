import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';

export interface MovingDisks {
  /** The names of the volumes that are copied to the target. */
  readonly carried: readonly string[];
  /** The instance's volumes that stay in shared pools. */
  readonly shared: readonly StorageVolume[];
  /** The root disk's new pool, if the disk enters or leaves a shared pool. */
  readonly newPool?: string | undefined;
}

/**
 * Returns why the VM's disks prevent a live move, or undefined. Two members can open a raw volume, but only one can
 * mount a file system.
 */
export function findDiskMoveBlocker({ status = {} }: Instance, disks: MovingDisks): string | undefined {
  const { carried, shared, newPool } = disks;
  const { rawDisk, sharedPool } = status;
  if (newPool !== undefined) return `a disk that changes to pool ${newPool}`;
  if (sharedPool !== undefined && rawDisk !== true)
    return `its disk in the shared pool ${sharedPool}, which is a file until it is moved to another pool,`;
  const files = shared.filter((volume) => volume.status?.rawDisk !== true);
  const volumes = [...carried, ...files.map(({ metadata }) => metadata.name)];
  return volumes.length > 0 ? `its volumes (${volumes.join(', ')})` : undefined;
}
