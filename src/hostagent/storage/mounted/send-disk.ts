import { join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createGzip } from 'node:zlib';
import { describeFile } from '../../../base/tar/entry.ts';
import { formatHeaders } from '../../../base/tar/format-headers.ts';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { streamCommandOutput, type StreamedCommand } from '../../exec/stream-command.ts';
import { serveFileTransferCall } from '../transfer/send-tree.ts';
import { blocksProgram } from '../../exec/disk-program.ts';
import { findDiskScript, parseFindDiskOutput } from '../transfer/sync-blocks.ts';
import { nameSentBaseCopy } from '../transfer/transfer-entries.ts';
import type { VolumeOffer } from '../transfer/volume-transfer.ts';
import { scanCopyRequirements } from '../content/scan-copy-requirements.ts';
import { packTree } from '../content/pack-tree.ts';
import { nameSnapshot, parseSnapshot } from '../content/tree-entries.ts';
import type { CopyPrivileges } from '../content/tree-copy-requirements.ts';
import { readTreeOwnership } from '../content/tree-owners.ts';
import { addReadPrivileges, copyPrivilegesFor } from '../content/tree-rights.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import type { ArchiveMode, SendVolumeRequest, SnapshotRef } from '../driver.ts';
import { findRawDevice, ownerOfRawDisk } from '../raw/raw-device.ts';
import { volumeOrImageOfDisk } from './disk-names.ts';
import { formatWithRawDisk, type StreamCall } from './disk-streams.ts';
import { removeDiskIfExists, withVolumeLock, withVolumeLockNoRecovery } from './temporary-disks.ts';
import { flush, listMounted, mountWithLocalIdMap, unmount } from './mounts.ts';
import {
  directoryOf,
  withoutCancellation,
  requireDisk,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';
import { measureVolumeShape } from './sizes.ts';

/** Sends the volume as files, which every driver can receive, or as the backend's native stream. */
export async function* sendDisk(
  work: PoolCallContext,
  { volume, call, input }: SendVolumeRequest,
): AsyncGenerator<Buffer> {
  const { sessions, signal } = work;
  if (call.kind === 'end') return dropSent(work, volume, call.tag);
  const snapshot = call.kind === 'offer' ? undefined : call.snapshot;
  const name = snapshot === undefined ? volume : nameSnapshot({ volume, snapshot });
  if (call.kind === 'stream') {
    yield* streamCommandOutput(sessions, await describeStream(work, name, call), signal);
    return;
  }
  await using read = await mountForReading(work, name);
  if (call.kind === 'offer') yield Buffer.from(JSON.stringify(await makeOffer(read.turn, volume)));
  else
    yield* serveFileTransferCall(work, { pool: work.pool, directory: read.directory, call, input }, signal);
}

/** Returns the privileges that packing needs. Separate from `packDisk`, whose errors reach the client without their message. */
export async function findArchivePrivileges(
  work: PoolCallContext,
  snapshot: SnapshotRef,
): Promise<CopyPrivileges> {
  await using read = await mountForReading(work, nameSnapshot(snapshot));
  return copyPrivilegesFor(
    await scanCopyRequirements(
      work.files,
      await readTreeOwnership(work, read.directory, work.signal),
      work.signal,
    ),
  );
}

export async function* packDisk(
  work: PoolCallContext,
  snapshot: SnapshotRef,
  rights: CopyPrivileges,
  packing: ArchiveMode | undefined,
): AsyncGenerator<Buffer> {
  await using read = await mountForReading(work, nameSnapshot(snapshot));
  const tree = addReadPrivileges(await readTreeOwnership(work, read.directory, work.signal), rights);
  const device = await findRawDevice(join(read.directory, 'rootfs'));
  const files = await packTree(work.sessions, tree, work.signal, packing, device && machineDiskFile);
  if (device !== undefined) yield* packRawDisk(work.sessions, device, packing ?? 'gzip', work.signal);
  yield* files;
}

function describeStream(work: PoolCallContext, name: string, call: StreamCall): Promise<StreamedCommand> {
  const { fileSystems, pool, signal } = work;
  const { streams } = fileSystems;
  if (streams === undefined)
    throw new HostError('NotSupported', `sending ${name}: pool ${pool.name} does not support streams`);
  return withVolumeLock(work, volumeOrImageOfDisk(name), async (turn) => {
    await flush(turn, name);
    const disk = requireDisk(turn, name);
    const sent = call.isRaw === true ? disk.raw : disk;
    if (sent === undefined) throw new HostError('NotFound', `sending ${name}: it has no raw disk`);
    return streams.describeSending(pool, sent, call, signal);
  });
}

async function dropSent(work: PoolCallContext, volume: string, tag: string): Promise<void> {
  if (work.fileSystems.streams === undefined) return;
  // Not cancellable: the receiver waits only briefly for this cleanup, and a skipped one would waste space for a day.
  await withVolumeLock(withoutCancellation(work), volume, async (turn) => {
    for (const { name } of turn.disks)
      if ((ownerOfRawDisk(name) ?? name).startsWith(nameSentBaseCopy(volume, tag)))
        await removeDiskIfExists(turn, name);
  });
}

async function makeOffer(turn: LockedVolumeContext, volume: string): Promise<VolumeOffer> {
  const snapshots = turn.disks
    .flatMap(({ name }) => parseSnapshot(name) ?? [])
    .filter((one) => one.volume === volume);
  const { disk, ...shape } = await measureVolumeShape(turn, requireDisk(turn, volume));
  const search = ['-c', findDiskScript, 'offer', directoryOf(turn, volume)];
  return {
    ...shape,
    ...(disk === undefined
      ? parseFindDiskOutput(await turn.files.run('sh', search, turn.signal))
      : { hasDisk: true, rawBytes: disk.diskBytes }),
    snapshots: snapshots.map(({ snapshot }) => snapshot),
    hasState: true,
    format: chooseFormat(turn, [volume, ...snapshots.map(nameSnapshot)]),
  };
}

/** Streams keep the layout, so a volume whose snapshots mix raw disks and files is sent as files. */
function chooseFormat(turn: LockedVolumeContext, names: readonly string[]): string | undefined {
  const { streams } = turn.fileSystems;
  const rawCount = names.filter((name) => requireDisk(turn, name).raw !== undefined).length;
  if (streams === undefined || rawCount === 0) return streams?.format;
  return rawCount === names.length ? formatWithRawDisk(streams) : undefined;
}

/** Mounts a disk for reading. If it was not mounted before, it is unmounted when its last reader is done. */
export function mountForReading(
  work: PoolCallContext,
  name: string,
): Promise<AsyncDisposable & { readonly directory: string; readonly turn: LockedVolumeContext }> {
  const { attached, readers } = work;
  const directory = directoryOf(work, name);
  async function releaseDisk(): Promise<void> {
    const others = (readers.get(directory) ?? 1) - 1;
    if (others > 0) readers.set(directory, others);
    else readers.delete(directory);
    // Errors are ignored, because the read is complete. A remaining mount is removed as a leftover, or with its volume.
    await withVolumeLockNoRecovery(withoutCancellation(work), volumeOrImageOfDisk(name), async (turn) => {
      if (!readers.has(directory) && !attached.has(directory)) await unmount(turn, name);
    }).catch(() => undefined);
  }
  return withVolumeLock(work, volumeOrImageOfDisk(name), async (turn) => {
    const isInUse =
      name === volumeOrImageOfDisk(name) && !readers.has(directory) && (await listMounted(turn)).has(name);
    await mountWithLocalIdMap(turn, requireDisk(turn, name));
    if (!isInUse) readers.set(directory, (readers.get(directory) ?? 0) + 1);
    return { directory, turn, [Symbol.asyncDispose]: isInUse ? () => Promise.resolve() : releaseDisk };
  });
}

/** Packs an idle device as a tar entry for a sparse `root.img`. The map precedes the data, so the device is read twice. */
function packRawDisk(
  sessions: SessionRunner,
  device: string,
  packing: ArchiveMode,
  signal: AbortSignal,
): AsyncIterable<Buffer> {
  const run = (verb: string, input?: Readable): AsyncIterable<Buffer> =>
    streamCommandOutput(
      sessions,
      { program: blocksProgram, args: [verb, device], doing: `packing ${device}` },
      signal,
      input,
    );
  async function* read(): AsyncGenerator<Buffer> {
    const [size, ...lines] = (await text(run('map'))).trimEnd().split('\n');
    const extents = lines.map((line) => {
      const [at = 0, lengthBytes = 0] = line.split(' ').map(Number);
      return { at, lengthBytes };
    });
    // GNU tar warns about the time 0.
    yield formatHeaders({ ...describeFile(machineDiskFile, Number(size), []), mtime: '1' }, extents);
    yield* run('read', Readable.from([Buffer.from(lines.join('\n'))]));
  }
  if (packing !== 'gzip') return read();
  // An error on either side destroys the stream that is returned, so its reader gets it.
  return pipeline(read(), createGzip({ level: 1 }), () => undefined);
}
