import { join } from 'node:path';
import { isHostError } from '../../exec/host-error.ts';
import { runWithStreamedInput } from '../../exec/stream-command.ts';
import type { IdMap } from '../../exec/id-map.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { inspectPool, nameSnapshot, parseSnapshot, removeEntry } from '../content/tree-entries.ts';
import { setTreeOwner, sharedVolumeIdMap, fileAccessIdMapOf } from '../content/tree-owners.ts';
import { privilegeLimitOf } from '../content/tree-rights.ts';
import type { PoolRef } from '../driver.ts';
import { volumesOf } from '../pool-files.ts';
import { indexFile, receiveFiles, receiveStateFiles } from './sync-files.ts';
import {
  namePartlyReceivedEntry,
  createStreamTag,
  volumeOfTransfer,
  isSentBaseCopy,
  nameSentBaseCopy,
} from './transfer-entries.ts';
import { withProgress } from './transfer-progress.ts';
import { copyIncrementalBase, findParentStream, nameStreamReceiveEntry } from './tree-bases.ts';
import type { TreeStreams, TreeTransferDeps } from './tree-streams.ts';
import { fetchCopyRequirements, type ReceiveVolumeRequest } from './volume-transfer.ts';

const flushMs = 30 * 60_000;

export const dropIndexScript = `rm -f -- "$1"/${indexFile}* "$1"/sort* "$1"/sed*`;

// The sender may delete its copy once this one has its name, so the files and the name must survive a power failure.
const placeScript = `
${dropIndexScript} && sync -f -- "$1" && mv -T -- "$1" "$2" && exec sync -- "$2/.."
`;

/** One directory tree to receive: a snapshot, or the volume itself. */
interface Part extends ReceiveVolumeRequest {
  readonly pool: PoolRef;
  readonly own: IdMap;
  /** The pool's entries before this tree is received. */
  readonly entries: readonly string[];
  readonly snapshot: string | undefined;
  /** The tree's name in the pool. */
  readonly entry: string;
}

/** Receives the missing snapshots, and then the volume. Each gets its name only when it is complete. */
export async function receiveTree(
  deps: TreeTransferDeps,
  pool: PoolRef,
  reception: ReceiveVolumeRequest,
  signal: AbortSignal,
  report: ReportProgress,
): Promise<void> {
  const { volume, offer, isChanging } = reception;
  let { entries } = await inspectPool(deps.files, pool, signal);
  const own = offer.isShared ? sharedVolumeIdMap : await deps.ids.take(volume, offer.idCount);
  for (const [index, snapshot] of offer.snapshots.entries()) {
    const entry = nameSnapshot({ volume, snapshot });
    if (entries.includes(entry)) continue;
    const source = withProgress(deps, reception.source, (progress, bytes) =>
      report(`snapshot ${index + 1} of ${offer.snapshots.length}, ${progress}`, bytes),
    );
    await receivePart(
      deps,
      { ...reception, pool, entries, own, source, snapshot, entry, isChanging: false },
      signal,
    );
    ({ entries } = await inspectPool(deps.files, pool, signal));
  }
  const source = withProgress(deps, reception.source, report);
  if (reception.isLeftOut !== true)
    await receivePart(
      deps,
      { ...reception, pool, entries, own, source, snapshot: undefined, entry: volume },
      signal,
    );
  if (!isChanging && reception.isRepeated !== true) await cleanUp(deps, pool, reception, signal);
}

async function receivePart(deps: TreeTransferDeps, part: Part, signal: AbortSignal): Promise<void> {
  const { files, streams } = deps;
  const { pool, entry, offer, own } = part;
  const draft = join(volumesOf(pool), namePartlyReceivedEntry(entry));
  const isStreamed =
    streams !== undefined &&
    streams.format === offer.format &&
    (await tryStream(deps, streams, part, draft, signal));
  if (!isStreamed) await fillByFiles(deps, part, draft, signal);
  if (part.isChanging) return;
  await setTreeOwner(files, own, draft, signal);
  await files.run('sh', ['-c', placeScript, 'place', draft, join(volumesOf(pool), entry)], signal, flushMs);
}

/** Returns false if only an archive can carry the tree: a stream drops file flags, and fails on a long path. */
async function tryStream(
  deps: TreeTransferDeps,
  streams: TreeStreams,
  part: Part,
  draft: string,
  signal: AbortSignal,
): Promise<boolean> {
  const needsArchive = async (): Promise<boolean> =>
    (await fetchCopyRequirements(part.source, part.snapshot, signal))?.needsArchive === true;
  // A survey makes the sender visit every file, so for a volume of a single container it is requested only after a failure.
  if (part.offer.isShared && (await needsArchive())) return false;
  try {
    await fillByStream(deps, streams, part, draft, signal);
    return true;
  } catch (error) {
    const mayBeTooLong = isHostError(error, 'CommandFailed') && !part.offer.isShared;
    if (mayBeTooLong && (await needsArchive().catch((other: unknown) => isHostError(other, 'NotSupported'))))
      return false;
    throw error;
  }
}

async function fillByFiles(
  deps: TreeTransferDeps,
  part: Part,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const { files, trees } = deps;
  const { pool, entries, entry, own } = part;
  const isNew = !entries.includes(entry) && !entries.includes(namePartlyReceivedEntry(entry));
  // The files of a snapshot are written in place and compared only by size and time, so they need an empty directory.
  const isFirst =
    isNew && !(part.snapshot === undefined && (await copyIncrementalBase(deps, part, directory, signal)));
  if (isFirst) await trees.make(directory, signal, part.disk !== undefined);
  else if (entries.includes(entry)) {
    // The existing tree is reused, because most of it is still current.
    await trees.remove(directory, signal);
    await files.run('mv', ['-T', '--', join(volumesOf(pool), entry), directory], signal);
  }
  if ((isNew || part.isChanging) && part.isLimited === true) await trees.tryLimit?.(directory, signal);
  const storedAs = trees.rootOf(own);
  await setTreeOwner(files, { base: storedAs }, directory, signal);
  const draft = { directory, owner: storedAs, storedAs, ids: fileAccessIdMapOf(own, deps.idMap) };
  const pass = {
    ...part,
    draft,
    isFirst,
    hasSubvolumes: trees.hasSubvolumes,
    allowance: privilegeLimitOf(own, storedAs === 0),
  };
  await receiveFiles(deps, pass, signal);
  if (part.isChanging) await flushEarlyPass(deps, directory, signal);
  else if (part.offer.hasState) await receiveStateFiles(deps.sessions, pass, signal);
}

async function fillByStream(
  deps: TreeTransferDeps,
  streams: TreeStreams,
  part: Part,
  draft: string,
  signal: AbortSignal,
): Promise<void> {
  const { clock, sessions, trees } = deps;
  const { pool, entry, volume, snapshot, source, entries } = part;
  const inbox = join(volumesOf(pool), nameStreamReceiveEntry(volume));
  if (!entries.includes(nameStreamReceiveEntry(volume))) await trees.make(inbox, signal);
  const parent = await findParentStream(streams, part, signal);
  const tag = createStreamTag(part.tag, clock.now());
  const call = { kind: 'stream', snapshot, tag, parent } as const;
  await runWithStreamedInput(
    sessions,
    streams.describeReceiving(inbox, tag),
    (_output, until) => source(call, until),
    signal,
  );
  if (part.isChanging) return flushEarlyPass(deps, inbox, signal);
  if (entries.includes(namePartlyReceivedEntry(entry))) await trees.remove(draft, signal);
  await streams.open(inbox, tag, draft, signal);
  if (snapshot === undefined && part.keepsBase === true)
    await streams.keep(inbox, tag, join(volumesOf(pool), nameSentBaseCopy(volume, tag)), signal);
  // The volume itself is the last part, so the inbox is no longer needed.
  if (snapshot === undefined && part.isRepeated !== true) await streams.removeInbox(inbox, signal);
  if (entries.includes(entry)) await removeEntry(deps, pool, entries, entry, signal);
}

/** Otherwise the flush of the last pass would write this data too, while the instance is stopped. */
async function flushEarlyPass(
  { files }: TreeTransferDeps,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  await files.run('sync', ['-f', '--', directory], signal, flushMs);
}

/** Removes what only the transfer needed, and snapshots that the sender has deleted since an earlier pass. */
async function cleanUp(
  deps: TreeTransferDeps,
  pool: PoolRef,
  { volume, offer, keepsBase = false }: ReceiveVolumeRequest,
  signal: AbortSignal,
): Promise<void> {
  const { entries } = await inspectPool(deps.files, pool, signal);
  const offered = new Set(offer.snapshots);
  for (const entry of entries) {
    if (keepsBase && isSentBaseCopy(entry)) continue;
    const found = parseSnapshot(entry);
    if (volumeOfTransfer(entry) === volume) await deps.trees.remove(join(volumesOf(pool), entry), signal);
    else if (found?.volume === volume && !offered.has(found.snapshot))
      await removeEntry(deps, pool, entries, entry, signal);
  }
}
