import { isAbandoned } from '../transfer/transfer-entries.ts';
import { volumeOrImageOfDisk } from '../mounted/disk-names.ts';
import {
  pendingRemovalName,
  fileSystemOf,
  isSnapshot,
  nameProperty,
  snapshotKinds,
  snapshotsOf,
  type Dataset,
  isTransferred,
} from './datasets.ts';
import type { DatasetChange } from './predict-listing-after-change.ts';

/** Returns `zfs` commands, any one of which could run next to free unused datasets. Plan again after running one. */
export function planDatasetCleanup(datasets: readonly Dataset[], nowMs: number): readonly DatasetChange[] {
  const clones = Map.groupBy(datasets, ({ origin }) => origin);
  const isReceived = ({ path }: Dataset): boolean => path.includes(snapshotKinds.received);
  // One of each kind, because the disk that a move keeps for the way back has the volume's origin after the received snapshot.
  const kindOf = (one: Dataset): string => `${fileSystemOf(one.path)} ${isReceived(one)}`;
  const newest = new Map(datasets.filter(isTransferred).map((one) => [kindOf(one), one]));
  return datasets.flatMap((dataset): readonly DatasetChange[] => {
    const { disk, path } = dataset;
    if (disk === pendingRemovalName) return isSnapshot(dataset) ? [] : planRemoval(datasets, clones, path);
    if (disk === undefined || clones.has(path)) return [];
    if (!isSnapshot(dataset))
      return isAbandoned(disk, nowMs) ? [['set', `${nameProperty}=${pendingRemovalName}`, path]] : [];
    // Keep the newest transferred snapshot as the next stream's base, except on a volume, where it would retain deleted data.
    const isBase = disk !== volumeOrImageOfDisk(disk) && newest.get(kindOf(dataset)) === dataset;
    const isSpent = (path.includes(snapshotKinds.origin) || isReceived(dataset)) && !isBase;
    return isSpent ? [['destroy', path]] : [];
  });
}

/**
 * ZFS cannot destroy a dataset that has clones. The youngest clone is promoted, which makes it the origin of all the others.
 */
function planRemoval(
  datasets: readonly Dataset[],
  clones: ReadonlyMap<string | undefined, readonly Dataset[]>,
  path: string,
): readonly DatasetChange[] {
  if (datasets.some((one) => one.path.startsWith(`${path}/`))) return [];
  const snapshots = snapshotsOf(datasets, path);
  const heir = snapshots.flatMap((one) => clones.get(one.path) ?? []).at(-1);
  // Never recursive, so that ZFS refuses if the listing has missed a dataset below it.
  if (heir === undefined) return [['destroy', snapshots.length === 0 ? path : `${path}@%`]];
  // A clone that is itself being removed goes first, because two such datasets would pass their snapshots back and forth.
  return heir.disk === undefined || heir.disk === pendingRemovalName ? [] : [['promote', heir.path]];
}
