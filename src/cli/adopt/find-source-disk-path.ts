import { readIdRanges } from '../import/lxd/parse-index.ts';
import type { LxdObjectBase } from '../../lxd/lxd-objects.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk } from './plan.ts';
import { defaultProject } from './read-inventory.ts';

/**
 * How a disk is copied. `folders`: the disk and its snapshots are read from the host's directories. `mounted`: only the disk
 * is, and the snapshots are exported while the original runs. `export`: the disk is exported after the original has stopped.
 */
export type CopyMethod = 'export' | 'folders' | 'mounted';

const alwaysMounted = ['btrfs', 'dir'];

export function chooseCopyMethod(
  { here, inventory }: Pick<Adoption, 'here' | 'inventory'>,
  disk: Disk,
): CopyMethod {
  if (here === undefined || readIdmapBase(disk.original) === undefined) return 'export';
  const driver = inventory.pools.find(({ name }) => name === disk.pool)?.driver ?? '';
  if (alwaysMounted.includes(driver)) return 'folders';
  return isInstance(disk) && !isMachine(disk) ? 'mounted' : 'export';
}

/** Returns the disk's path, relative to the daemon's directory. */
export function findSourceDiskPath(disk: Disk, snapshot?: string): string {
  const { project, pool, original } = disk;
  const kind = isInstance(disk) ? (isMachine(disk) ? 'virtual-machines' : 'containers') : 'custom';
  const name =
    project === defaultProject && kind !== 'custom' ? original.name : `${project}_${original.name}`;
  const ending = !isInstance(disk) && disk.original.content_type === 'iso' ? '.iso' : '';
  const directory =
    snapshot === undefined ? `${kind}/${name}${ending}` : `${kind}-snapshots/${name}/${snapshot}`;
  return `storage-pools/${pool}/${directory}${kind === 'containers' ? '/rootfs' : ''}`;
}

/** Returns the host ID that owns root's files, or undefined if `raw.idmap` maps some users with another offset. */
export function readIdmapBase({ config }: Pick<LxdObjectBase, 'config'>): number | undefined {
  const offsets = new Set(readIdRanges(config).map(({ hostId, insideId }) => hostId - insideId));
  const [offset = 0] = offsets;
  return offsets.size <= 1 ? offset : undefined;
}

function isMachine({ original }: Disk): boolean {
  return original.type === 'virtual-machine';
}
