import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import { readCommand, type StreamedCommand } from '../exec/stream-command.ts';
import { requireCopyable } from '../storage/content/audit-tree.ts';
import { findEntry, lookInto, nameSnapshot, parseSnapshot } from '../storage/content/tree-entries.ts';
import { readOwned, type OwnerTools } from '../storage/content/tree-owners.ts';
import type { PoolRef, Sending } from '../storage/driver.ts';
import { volumesOf } from '../storage/pool-files.ts';
import { describeSendingBlocks, findDiskScript } from './sync-blocks.ts';
import { describeIndexing, describePackingState, describeSending } from './sync-files.ts';
import { nameSent } from './transfer-entries.ts';
import type { TreeTransferDeps } from './tree-streams.ts';
import type { TransferCall, VolumeOffer } from './volume-transfer.ts';

const offerScript = `${findDiskScript}; exec find "$@" -maxdepth 1 -printf '%d%y %U %C@\\n'`;

interface Sent {
  readonly pool: PoolRef;
  readonly entries: readonly string[];
  readonly volume: string;
}

export async function* sendTree(
  deps: TreeTransferDeps,
  pool: PoolRef,
  { volume, call, input }: Sending,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const { entries } = await lookInto(deps.files, pool, signal);
  const sent = { pool, entries, volume };
  if (call.kind === 'offer') yield Buffer.from(JSON.stringify(await makeOffer(deps, sent, signal)));
  else if (call.kind === 'end') {
    for (const entry of entries.filter((name) => name.startsWith(nameSent(volume, call.tag)))) {
      await deps.trees.remove(join(volumesOf(pool), entry), signal);
    }
  } else yield* readCommand(deps.sessions, await describeCall(deps, sent, call, signal), signal, input);
}

async function makeOffer(
  { files, streams }: TreeTransferDeps,
  { pool, entries, volume }: Sent,
  signal: AbortSignal,
): Promise<VolumeOffer> {
  const folder = findEntry(pool, entries, volume);
  const snapshots = entries
    .flatMap((entry) => parseSnapshot(entry) ?? [])
    .filter((one) => one.volume === volume);
  const folders = [folder, ...snapshots.map((one) => join(volumesOf(pool), nameSnapshot(one)))];
  // A folder last changed when it got its name. The order saves bytes, and nothing else depends on it.
  const answer = await files.run('sh', ['-c', offerScript, 'offer', ...folders], signal);
  const lines = answer.split('\n').map((line) => line.split(' '));
  const [own, ...others] = lines.filter(([what]) => what === '0d').map((words) => words.slice(1).map(Number));
  return {
    snapshots: snapshots
      .map(({ snapshot }, index) => ({ snapshot, at: others[index]?.[1] ?? 0 }))
      .toSorted((a, b) => a.at - b.at)
      .map(({ snapshot }) => snapshot),
    isShared: own?.[0] === 0,
    hasState: lines.some(([what]) => what === '1f'),
    hasDisk: lines.some(([what]) => what === 'disk'),
    format: streams !== undefined && (await streams.canSend(folder, signal)) ? streams.format : undefined,
  };
}

async function describeCall(
  deps: TreeTransferDeps,
  { pool, entries, volume }: Sent,
  call: Exclude<TransferCall, { kind: 'end' | 'offer' }>,
  signal: AbortSignal,
): Promise<StreamedCommand> {
  const { snapshot } = call;
  const folder = findEntry(
    pool,
    entries,
    snapshot === undefined ? volume : nameSnapshot({ volume, snapshot }),
  );
  if (call.kind !== 'stream') return describeFilesCall(deps, folder, call, signal);
  if (deps.streams === undefined)
    throw new HostError('NotSupported', `sending ${volume}: pool ${pool.name} makes no streams`);
  const pathOf = (tag: string): string => join(volumesOf(pool), nameSent(volume, tag));
  const { tag, parent } = call;
  const hasParent = parent !== undefined && entries.includes(nameSent(volume, parent));
  return deps.streams.describeSending(folder, pathOf(tag), hasParent ? pathOf(parent) : undefined);
}

export async function describeFilesCall(
  deps: OwnerTools,
  folder: string,
  call: Extract<TransferCall, { kind: 'blocks' | 'files' | 'index' | 'state' }>,
  signal: AbortSignal,
): Promise<StreamedCommand> {
  if (call.kind === 'index') return describeIndexing(await readOwned(deps, folder, signal), call.isChanging);
  if (call.kind === 'blocks') return describeSendingBlocks(folder);
  if (call.kind === 'state') return describePackingState(folder);
  const tree = await readOwned(deps, folder, signal);
  // In every pass: the first refuses while the instance still runs, and the last sees what was written since.
  await requireCopyable(deps.files, tree, signal);
  return describeSending(tree, call);
}
