import { randomBytes } from 'node:crypto';
import { isSentBaseCopy } from '../transfer/transfer-entries.ts';
import { runZfsQuery, matchesStderr, rootDatasetOf, type ZfsCallContext } from './zfs-tools.ts';

/** A ZFS file system or snapshot. */
export interface Dataset {
  readonly path: string;
  /** The Muster disk that this dataset stores, or is a snapshot of. Absent for datasets that Muster did not create. */
  readonly disk?: string | undefined;
  /** The path of the snapshot that it is a clone of. */
  readonly origin?: string | undefined;
  /** A snapshot keeps this GUID when it is sent. */
  readonly guid: string;
  readonly hasQuota?: boolean;
}

export interface DatasetListing {
  readonly mark?: string;
  /** All datasets below the pool's root, oldest first. */
  readonly datasets: readonly Dataset[];
}

export const poolMarkerProperty = 'muster:pool';
// The name is a property, because a path is too short for the longest names, and cannot change while a container mounts it.
export const nameProperty = 'muster:name';
/** The name that a removed disk has until ZFS has destroyed its dataset. */
export const pendingRemovalName = '.old';

/** The prefixes of Muster's own ZFS snapshots: origins of clones, and received snapshots. */
export const snapshotKinds = { origin: '@muster-for-', received: '@muster-in-' } as const;

const columns = ['name', 'guid', 'origin', nameProperty, 'refquota', poolMarkerProperty].join(',');
const listMs = 30_000;

export async function listDatasets(work: ZfsCallContext): Promise<DatasetListing> {
  const top = rootDatasetOf(work.pool);
  const args = [
    'list',
    '-Hp',
    '-d',
    '2',
    '-t',
    'filesystem,volume,snapshot',
    '-s',
    'createtxg',
    '-o',
    columns,
    top,
  ];
  const text = await runZfsQuery(work, 'zfs', args, listMs).catch((error: unknown) => {
    if (matchesStderr(error, /dataset does not exist/)) return '';
    throw error;
  });
  const rows = text
    .split('\n')
    .map((line) => line.split('\t').map((cell) => (cell === '-' ? undefined : cell)));
  const mark = rows.find(([path]) => path === top)?.at(-1);
  const datasets = rows.flatMap(([path = '', guid = '', origin, name, quota]) => {
    if (!path.startsWith(`${top}/`)) return [];
    // A dataset that a user creates below a disk inherits its name property, but is not that disk.
    const disk = path.includes('/', top.length + 1) ? undefined : name;
    return [{ path, guid, origin, disk, hasQuota: Number(quota) > 0 }];
  });
  return mark === undefined ? { datasets } : { mark, datasets };
}

export function isSnapshot({ path }: Dataset): boolean {
  return path.includes('@');
}

/** Whether another member may have this snapshot too. A sent one moves to its clone when its volume is deleted. */
export function isTransferred({ disk = '', path }: Dataset): boolean {
  return (
    path.includes(snapshotKinds.received) || (isSentBaseCopy(disk) && path.includes(snapshotKinds.origin))
  );
}

export function fileSystemOf(path: string): string {
  return path.replace(/@.*/, '');
}

export function snapshotsOf(datasets: readonly Dataset[], fileSystem: string): readonly Dataset[] {
  return datasets.filter(({ path }) => path.startsWith(`${fileSystem}@`));
}

/** Returns the snapshots that a dataset descends from, across origins, newest first. A snapshot is its own first ancestor. */
export function listAncestors(datasets: readonly Dataset[], path: string): readonly Dataset[] {
  const fileSystem = fileSystemOf(path);
  const all = snapshotsOf(datasets, fileSystem).toReversed();
  const own = path === fileSystem ? all : all.slice(all.findIndex((one) => one.path === path));
  const origin = datasets.find((one) => one.path === fileSystem)?.origin;
  return origin === undefined ? own : [...own, ...listAncestors(datasets, origin)];
}

/** Snapshots get random names too, because a promotion can move any of them to any other disk. */
export function createRandomId(): string {
  return randomBytes(8).toString('hex');
}
