import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { streamCommandOutput, type StreamedCommand } from '../../exec/stream-command.ts';
import { idCountFromOwnerGid, minIdCount } from '../../exec/id-map.ts';
import { scanCopyRequirements } from '../content/scan-copy-requirements.ts';
import { archiveTree } from '../content/pack-tree.ts';
import { buildListSubvolumesCommand } from '../content/subvolumes.ts';
import { findEntry, inspectPool, nameSnapshot, parseSnapshot } from '../content/tree-entries.ts';
import { readTreeOwnership, type OwnerTools } from '../content/tree-owners.ts';
import { addReadPrivileges } from '../content/tree-rights.ts';
import type { PoolRef, SendVolumeRequest } from '../driver.ts';
import { volumesOf } from '../pool-files.ts';
import { findRawDevice } from '../raw/raw-device.ts';
import { sendToPeer } from './peer-rsync.ts';
import { buildFingerprintCommand } from './refresh-files.ts';
import {
  buildSendBlocksCommand,
  findDiskScript,
  parseFindDiskOutput,
  buildSyncFileCommand,
} from './sync-blocks.ts';
import {
  buildFileIndexCommand,
  buildPackStateFilesCommand,
  buildSendFilesCommand,
  refuseRawArchive,
} from './sync-files.ts';
import { nameSentBaseCopy } from './transfer-entries.ts';
import { buildMeasureSizeCommand } from './transfer-progress.ts';
import type { TreeTransferDeps } from './tree-streams.ts';
import type { TransferCall, VolumeOffer } from './volume-transfer.ts';

const offerScript = `${findDiskScript}; exec find "$@" -maxdepth 1 -printf '%d%y %U %C@ %G\\n'`;

interface Sent {
  readonly pool: PoolRef;
  readonly entries: readonly string[];
  readonly volume: string;
}

export async function* sendTree(
  deps: TreeTransferDeps,
  pool: PoolRef,
  { volume, call, input }: SendVolumeRequest,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const { entries } = await inspectPool(deps.files, pool, signal);
  const sent = { pool, entries, volume };
  if (call.kind === 'offer') yield Buffer.from(JSON.stringify(await makeOffer(deps, sent, signal)));
  else if (call.kind === 'end') {
    for (const entry of entries.filter((name) => name.startsWith(nameSentBaseCopy(volume, call.tag)))) {
      await deps.trees.remove(join(volumesOf(pool), entry), signal);
    }
  } else {
    const { snapshot } = call;
    const directory = findEntry(
      pool,
      entries,
      snapshot === undefined ? volume : nameSnapshot({ volume, snapshot }),
    );
    if (call.kind === 'stream')
      yield* streamCommandOutput(deps.sessions, describeStream(deps, sent, directory, call), signal, input);
    else yield* serveFileTransferCall(deps, { pool, directory, call, input }, signal);
  }
}

async function makeOffer(
  { files, streams }: TreeTransferDeps,
  { pool, entries, volume }: Sent,
  signal: AbortSignal,
): Promise<VolumeOffer> {
  const directory = findEntry(pool, entries, volume);
  const snapshots = entries
    .flatMap((entry) => parseSnapshot(entry) ?? [])
    .filter((one) => one.volume === volume);
  const directories = [directory, ...snapshots.map((one) => join(volumesOf(pool), nameSnapshot(one)))];
  // Both at once, because the last pass of a move waits for the offer while the instance is stopped.
  const [answer, canStream] = await Promise.all([
    files.run('sh', ['-c', offerScript, 'offer', ...directories], signal),
    streams?.canSend(directory, signal),
  ]);
  const lines = answer.split('\n').map((line) => line.split(' '));
  const [own, ...others] = lines.filter(([what]) => what === '0d').map((words) => words.slice(1).map(Number));
  const [owner = 0, , group = 0] = own ?? [];
  const idCount = idCountFromOwnerGid(owner, group);
  return {
    // Snapshots are ordered by their directories' ctime. A wrong order only makes the transfer larger.
    snapshots: snapshots
      .map(({ snapshot }, index) => ({ snapshot, at: others[index]?.[1] ?? 0 }))
      .toSorted((a, b) => a.at - b.at)
      .map(({ snapshot }) => snapshot),
    isShared: own?.[0] === 0,
    ...(owner !== 0 && idCount > minIdCount ? { idCount } : {}),
    hasState: lines.some(([what]) => what === '1f'),
    ...parseFindDiskOutput(answer),
    format: canStream === true ? streams?.format : undefined,
  };
}

function describeStream(
  deps: TreeTransferDeps,
  { pool, entries, volume }: Sent,
  directory: string,
  call: Extract<TransferCall, { kind: 'stream' }>,
): StreamedCommand {
  if (deps.streams === undefined)
    throw new HostError('NotSupported', `sending ${volume}: pool ${pool.name} does not support streams`);
  const pathOf = (tag: string): string => join(volumesOf(pool), nameSentBaseCopy(volume, tag));
  const { tag, parent } = call;
  const hasParent = parent !== undefined && entries.includes(nameSentBaseCopy(volume, parent));
  return deps.streams.describeSending(directory, pathOf(tag), hasParent ? pathOf(parent) : undefined);
}

interface FilesAsked {
  readonly pool: PoolRef;
  readonly directory: string;
  readonly call: Exclude<TransferCall, { kind: 'end' | 'offer' | 'stream' }>;
  readonly input: Readable | undefined;
}

export async function* serveFileTransferCall(
  deps: OwnerTools & { readonly sessions: SessionRunner },
  asked: FilesAsked,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  yield* await openAnswer(deps, asked, signal);
}

async function openAnswer(
  deps: OwnerTools & { readonly sessions: SessionRunner },
  { pool, directory, call, input }: FilesAsked,
  signal: AbortSignal,
): Promise<AsyncIterable<Buffer> | readonly Buffer[]> {
  const { files, sessions } = deps;
  const run = (command: StreamedCommand) => streamCommandOutput(sessions, command, signal, input);
  const device = await findRawDevice(join(directory, 'rootfs'));
  if (call.kind === 'fingerprints') return run(buildFingerprintCommand(directory));
  if (call.kind === 'blocks' && call.path !== undefined)
    return run(buildSyncFileCommand('send', directory, call.path));
  if (call.kind === 'blocks') return run(buildSendBlocksCommand(directory, device));
  if (call.kind === 'archive' && device !== undefined) throw refuseRawArchive();
  if (call.kind === 'size') return run(buildMeasureSizeCommand(directory, device));
  if (call.kind === 'state') return run(buildPackStateFilesCommand(directory));
  if (call.kind === 'subvolumes') return run(buildListSubvolumesCommand(directory));
  const found = await readTreeOwnership(deps, directory, signal);
  if (call.kind === 'peer') return sendToPeer(deps, found, { ...call, input }, signal);
  if (call.kind === 'survey')
    return [Buffer.from(JSON.stringify(await scanCopyRequirements(files, found, signal)))];
  const tree = addReadPrivileges(found, call.rights ?? 'usual');
  if (call.kind === 'archive') return archiveTree(sessions, tree, signal);
  if (call.kind === 'index') return run(buildFileIndexCommand(tree, call.isChanging));
  // A receiver of an earlier release does not call `survey`, and would lose the files that need more privileges.
  if (call.rights === undefined && tree.storedAs === 0) {
    const needs = await scanCopyRequirements(files, tree, signal);
    if (needs.isPrivileged || needs.highestId >= tree.ids.count)
      throw new HostError(
        'NotSupported',
        `${needs.cause}, which the target cannot receive; upgrade it first`,
      );
  }
  return run(buildSendFilesCommand(tree, call, pool.settings?.rsyncKiBPerSecond));
}
