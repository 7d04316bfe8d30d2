import { join } from 'node:path';

import { readCommand } from '../../exec/stream-command.ts';
import { collectSubvolumes, describeListingSubvolumes, encodeSubvolumes } from '../content/subvolumes.ts';
import { findEntry, inspectPool, nameSnapshot } from '../content/tree-entries.ts';
import { readOwned } from '../content/tree-owners.ts';
import type { TreeDriverDeps } from '../content/trees.ts';
import type { PoolRef, SnapshotRef } from '../driver.ts';
import type { TrackedSnapshot } from '../tracked-snapshot.ts';

/** See `StorageDriver.openTracked`. */
export async function openSubvolume(
  deps: TreeDriverDeps,
  pool: PoolRef,
  snapshot: SnapshotRef,
  signal: AbortSignal,
): Promise<TrackedSnapshot | undefined> {
  const { entries } = await inspectPool(deps.files, pool, signal);
  const directory = findEntry(pool, entries, nameSnapshot(snapshot));
  if ((await readOwned(deps, directory, signal)).storedAs !== 0) return undefined;
  const nested = readCommand(deps.sessions, describeListingSubvolumes(directory), signal);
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
