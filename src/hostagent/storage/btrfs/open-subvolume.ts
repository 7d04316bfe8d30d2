import { join } from 'node:path';

import { streamCommandOutput } from '../../exec/stream-command.ts';
import { collectSubvolumes, buildListSubvolumesCommand, encodeSubvolumes } from '../content/subvolumes.ts';
import { findEntry, inspectPool, nameSnapshot } from '../content/tree-entries.ts';
import { readTreeOwnership } from '../content/tree-owners.ts';
import type { TreeDriverDeps } from '../content/trees.ts';
import type { PoolRef, SnapshotRef } from '../driver.ts';
import type { ChangeTrackedSnapshot } from '../change-tracked-snapshot.ts';

/** See `StorageDriver.openTracked`. */
export async function openSubvolume(
  deps: TreeDriverDeps,
  pool: PoolRef,
  snapshot: SnapshotRef,
  signal: AbortSignal,
): Promise<ChangeTrackedSnapshot | undefined> {
  const { entries } = await inspectPool(deps.files, pool, signal);
  const directory = findEntry(pool, entries, nameSnapshot(snapshot));
  if ((await readTreeOwnership(deps, directory, signal)).storedAs !== 0) return undefined;
  const nested = streamCommandOutput(deps.sessions, buildListSubvolumesCommand(directory), signal);
  return {
    rootfs: join(directory, 'rootfs'),
    head: encodeSubvolumes(await collectSubvolumes(nested)),
    tracking: 'btrfs',
    lineage: pool.uid,
    listChanges: () => [],
    keepBaseline: () => Promise.resolve(),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
