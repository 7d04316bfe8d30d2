import { readIdRanges } from '../import/lxd/parse-index.ts';
import type { Described } from '../../lxd/lxd-objects.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk } from './plan.ts';
import { defaultProject } from './read-inventory.ts';

/**
 * How a disk comes over. `folders`: all of it is read where it lies. `mounted`: its snapshots are not mounted, so they come
 * by an export, while it runs. `export`: it is exported after it has stopped.
 */
export type Way = 'export' | 'folders' | 'mounted';

const alwaysMounted = ['btrfs', 'dir'];

export function chooseWay({ here, inventory }: Pick<Adoption, 'here' | 'inventory'>, disk: Disk): Way {
  if (here === undefined || readIdBase(disk.original) === undefined) return 'export';
  const driver = inventory.pools.find(({ name }) => name === disk.pool)?.driver ?? '';
  if (alwaysMounted.includes(driver)) return 'folders';
  return isInstance(disk) && !isMachine(disk) ? 'mounted' : 'export';
}

/** Within the daemon's directory. */
export function locateOriginal(disk: Disk, snapshot?: string): string {
  const { project, pool, original } = disk;
  const kind = isInstance(disk) ? (isMachine(disk) ? 'virtual-machines' : 'containers') : 'custom';
  const name =
    project === defaultProject && kind !== 'custom' ? original.name : `${project}_${original.name}`;
  const ending = !isInstance(disk) && disk.original.content_type === 'iso' ? '.iso' : '';
  const directory =
    snapshot === undefined ? `${kind}/${name}${ending}` : `${kind}-snapshots/${name}/${snapshot}`;
  return `storage-pools/${pool}/${directory}${kind === 'containers' ? '/rootfs' : ''}`;
}

/** The id that files of root are stored with; undefined where `raw.idmap` has given some users ids out of line. */
export function readIdBase({ config }: Pick<Described, 'config'>): number | undefined {
  const offsets = new Set(readIdRanges(config).map(({ hostId, insideId }) => hostId - insideId));
  const [offset = 0] = offsets;
  return offsets.size <= 1 ? offset : undefined;
}

function isMachine({ original }: Disk): boolean {
  return original.type === 'virtual-machine';
}
