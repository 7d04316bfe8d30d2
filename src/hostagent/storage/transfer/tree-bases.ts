// The local copies from which the transfer of a tree starts: see `ReceiveVolumeRequest.bases`.
import { join } from 'node:path';

import type { IdMap } from '../../exec/id-map.ts';
import { inspectPool, nameSnapshot } from '../content/tree-entries.ts';
import type { TreeDriverDeps } from '../content/trees.ts';
import type { PoolRef, StorageStep } from '../driver.ts';
import { volumesOf } from '../pool-files.ts';
import {
  findNewestTag,
  isSentBaseCopy,
  listBaseEntries,
  listSentTags,
  namePartlyReceivedEntry,
  planIncrementalBaseRename,
} from './transfer-entries.ts';
import type { TreeStreams } from './tree-streams.ts';
import type { ReceiveVolumeRequest } from './volume-transfer.ts';

interface Search extends Pick<ReceiveVolumeRequest, 'bases' | 'volume'> {
  readonly pool: PoolRef;
  readonly entries: readonly string[];
}

/** The inbox for streams is named like a snapshot. It cannot collide with one, because no snapshot name begins with a dot. */
export function nameStreamReceiveEntry(volume: string): string {
  return namePartlyReceivedEntry(nameSnapshot({ volume, snapshot: '.streams' }));
}

/** Returns the tag of the newest stream that this pool has of the volume, under any of its names. */
export async function findParentStream(
  streams: TreeStreams,
  { pool, entries, volume, bases = [] }: Search,
  signal: AbortSignal,
): Promise<string | undefined> {
  const tags = bases.flatMap((name) => listSentTags(entries, name));
  for (const name of new Set([volume, ...bases])) {
    if (!entries.includes(nameStreamReceiveEntry(name))) continue;
    const inbox = join(volumesOf(pool), nameStreamReceiveEntry(name));
    const tag = await (name === volume
      ? streams.findParent(inbox, signal)
      : streams.readParent(inbox, signal));
    if (tag !== undefined) tags.push(tag);
  }
  return findNewestTag(tags);
}

/** Copies the nearest base to the directory. Returns false, and leaves no directory, if there is none or that fails. */
export async function copyIncrementalBase(
  { trees }: TreeDriverDeps,
  { pool, entries, bases, own }: Search & { readonly own: IdMap },
  directory: string,
  signal: AbortSignal,
): Promise<boolean> {
  const base = listBaseEntries(bases).find((name) => entries.includes(name));
  if (base === undefined) return false;
  try {
    await trees.copy(join(volumesOf(pool), base), directory, own, signal);
    return true;
  } catch {
    // The base may be incomplete, or have been removed meanwhile. The source has everything.
    await trees.remove(directory, signal);
    return false;
  }
}

export async function keepTreeAsBase(
  { files, ids }: TreeDriverDeps,
  pool: PoolRef,
  step: Extract<StorageStep, { action: 'keepBase' }>,
  signal: AbortSignal,
): Promise<void> {
  const { entries } = await inspectPool(files, pool, signal);
  const kept = planIncrementalBaseRename(entries, step);
  // The files of an existing volume of that name have other IDs.
  if (kept === undefined || (entries.includes(step.to) && !isSentBaseCopy(kept.name))) return;
  if (!isSentBaseCopy(kept.name)) await ids.share(step.volume, step.to);
  await files.run(
    'mv',
    ['-T', '--', join(volumesOf(pool), kept.from), join(volumesOf(pool), kept.name)],
    signal,
  );
}
