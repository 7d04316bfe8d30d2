import { join } from 'node:path';
import { HostError } from '../../exec/host-error.ts';
import { withUndoOnFailure } from '../../exec/undo-stack.ts';
import type { PoolObservation, PoolRef, SnapshotRef } from '../driver.ts';
import { volumesOf, type PoolFiles, type PoolDirectoryContents } from '../pool-files.ts';
import { isAbandoned, volumeOfTransfer } from '../transfer/transfer-entries.ts';
import type { TreeDriverDeps, TreeDriver } from './trees.ts';

// Volume names never start with a dot, and contain no "@", which separates a volume from its snapshot.
export const temporaryEntryPrefix = '.new-';
export const pendingRemovalPrefix = '.old-';
export const imagePrefix = 'image@';
const digestPrefix = 'sha256:';
const cleanupMs = 10_000;

export function nameImage(digest: string): string {
  return imagePrefix + digest.slice(digestPrefix.length);
}

export function nameSnapshot({ volume, snapshot }: SnapshotRef): string {
  return `${volume}@${snapshot}`;
}

export function parseSnapshot(name: string): SnapshotRef | undefined {
  const [volume = '', snapshot] = name.split('@');
  return snapshot === undefined ? undefined : { volume, snapshot };
}

/** Classifies the entries of a pool by their names. */
export function classifyPoolEntries(
  entries: readonly string[],
  volumeOf = volumeOfTransfer,
): Pick<PoolObservation, 'images' | 'inTransfer' | 'snapshots'> & { readonly volumes: readonly string[] } {
  const isImage = (name: string): boolean => name.startsWith(imagePrefix);
  const names = entries.filter((name) => !name.startsWith('.') && !isImage(name));
  const inTransfer = [...new Set(entries.flatMap((name) => volumeOf(name) ?? []))];
  return {
    volumes: names.filter((name) => parseSnapshot(name) === undefined),
    snapshots: names.map(parseSnapshot).filter((snapshot) => snapshot !== undefined),
    images: entries.filter(isImage).map((name) => digestPrefix + name.slice(imagePrefix.length)),
    ...(inTransfer.length === 0 ? {} : { inTransfer }),
  };
}

export function requireRenameFits(snapshots: readonly string[], volume: string, to: string): void {
  // A snapshot's name of the maximum length may be truncated, and then no longer matches if the volume name's length changes.
  const capacity = 255 - temporaryEntryPrefix.length - Math.max(0, to.length - volume.length);
  const long = snapshots.find((name) => name.length >= capacity);
  if (long !== undefined)
    throw new HostError(
      'NotSupported',
      `renaming ${volume}: the name of ${long} is too long; delete it first`,
    );
}

/** Renames the entry first, so that an interrupted deletion never leaves a partial volume under its name. */
export async function removeEntry(
  { files, trees }: TreeDriverDeps,
  pool: PoolRef,
  entries: readonly string[],
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const doomed = join(volumesOf(pool), `${pendingRemovalPrefix}${name}`);
  if (entries.includes(`${pendingRemovalPrefix}${name}`)) await trees.remove(doomed, signal);
  if (!entries.includes(name)) return;
  if ((await trees.removeAtOnce?.(join(volumesOf(pool), name), signal)) === true) return;
  await files.run('mv', ['-T', '--', join(volumesOf(pool), name), doomed], signal);
  await trees.remove(doomed, signal);
}

/** Works under a temporary name, so that an entry with its final name is always complete. */
export async function withTemporaryEntry(
  { beingMade, trees }: TreeDriver,
  pool: PoolRef,
  { name, entries }: { readonly name: string; readonly entries: readonly string[] },
  signal: AbortSignal,
  work: (draft: string) => Promise<void>,
): Promise<void> {
  const draft = join(volumesOf(pool), `${temporaryEntryPrefix}${name}`);
  using _ = holdPath(beingMade, draft);
  if (entries.includes(`${temporaryEntryPrefix}${name}`)) await trees.remove(draft, signal);
  await withUndoOnFailure(async (revert) => {
    // The cleanup has a short timeout, because it fails on a hung disk anyway. The directory is then removed as a leftover.
    revert.add(() => trees.remove(draft, AbortSignal.timeout(cleanupMs)));
    await work(draft);
  });
}

/** Cached images belong to Muster, and volumes that were created from them do not depend on them. */
export async function removeImages(deps: TreeDriver, pool: PoolRef, signal: AbortSignal): Promise<void> {
  const { mark, entries } = await deps.files.look(pool, signal);
  if (mark !== pool.uid || !entries.every((name) => name.startsWith(imagePrefix))) return;
  for (const name of entries) await removeEntry(deps, pool, entries, name, signal);
}

export async function removeLeftovers(deps: TreeDriver, pool: PoolRef, signal: AbortSignal): Promise<void> {
  const { mark, entries } = await deps.files.look(pool, signal);
  if (mark !== pool.uid) return;
  const failures: unknown[] = [];
  // A leftover that cannot be removed does not block the others.
  for (const path of findLeftovers(deps, pool, entries))
    await deps.trees.remove(path, signal).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

export function findLeftovers(
  { beingMade, clock, trees }: TreeDriver,
  pool: PoolRef,
  entries: readonly string[],
): readonly string[] {
  return entries
    .filter(
      (name) =>
        (name.startsWith(temporaryEntryPrefix) && trees.areShared !== true) ||
        name.startsWith(pendingRemovalPrefix) ||
        isAbandoned(name, clock.now()),
    )
    .map((name) => join(volumesOf(pool), name))
    .filter((path) => !beingMade.has(path));
}

/** Returns the volume that a temporary entry (of a transfer or an unfinished copy) belongs to, and is deleted with. */
export function volumeOfTemporaryEntry({ trees }: TreeDriver, entry: string): string | undefined {
  const isDraft = trees.areShared === true && entry.startsWith(temporaryEntryPrefix);
  return isDraft ? entry.slice(temporaryEntryPrefix.length).split('@')[0] : volumeOfTransfer(entry);
}

/** Lists the pool. Throws if the location holds another pool, or is a mount point without its disk. */
export async function inspectPool(
  files: PoolFiles,
  pool: PoolRef,
  signal: AbortSignal,
): Promise<PoolDirectoryContents> {
  const place = await files.look(pool, signal);
  if (place.mark === pool.uid) return place;
  throw new HostError('NotFound', `looking for pool ${pool.name}: it is not at ${pool.source}`);
}

export function findEntry(pool: PoolRef, entries: readonly string[], name: string): string {
  if (entries.includes(name)) return join(volumesOf(pool), name);
  throw new HostError('NotFound', `looking for ${name}: it is not in pool ${pool.name}`);
}

function holdPath(held: Set<string>, path: string): Disposable {
  held.add(path);
  return { [Symbol.dispose]: () => held.delete(path) };
}
