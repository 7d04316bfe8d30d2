import { join } from 'node:path';
import type { PoolRef } from '../driver.ts';
import { volumesOf } from '../pool-files.ts';
import { withTemporaryEntry } from './tree-entries.ts';
import { sharedVolumeIdMap } from './tree-owners.ts';
import type { TreeDriver } from './trees.ts';

interface Replacement {
  /** The path of the complete new content. */
  readonly draft: string;
  readonly volume: string;
  readonly keepAs: string | undefined;
  readonly entries: readonly string[];
}

/** Replaces a volume's content with a fully written temporary directory (`draft`), and deletes or keeps the old content. */
export async function replaceTree(
  deps: TreeDriver,
  pool: PoolRef,
  { draft, volume, keepAs, entries }: Replacement,
  signal: AbortSignal,
): Promise<void> {
  const { files, ids, trees } = deps;
  const directory = join(volumesOf(pool), volume);
  // Once the first rename is done, a cancellation would leave the volume without content.
  const move = (from: string, to: string) =>
    files.run('mv', ['-T', '--', from, to], new AbortController().signal);
  signal.throwIfAborted();
  if (!entries.includes(volume)) await move(draft, directory);
  else if (keepAs === undefined || entries.includes(keepAs) || trees.areShared === true) {
    // On CephFS the volume's directory holds its snapshots, so it cannot be renamed without them.
    if (keepAs !== undefined && !entries.includes(keepAs))
      await withTemporaryEntry(deps, pool, { name: keepAs, entries }, signal, async (copy) => {
        await trees.copy(directory, copy, sharedVolumeIdMap, signal);
        await move(copy, join(volumesOf(pool), keepAs));
      });
    await files.exchange(draft, directory, signal);
    await trees.remove(draft, signal);
  } else {
    await ids.share(volume, keepAs);
    // Two renames instead of an atomic exchange: after a crash, a retry could not tell which of the two directories has
    // the former content.
    await move(directory, join(volumesOf(pool), keepAs));
    await move(draft, directory);
  }
}
