import { join } from 'node:path';
import { isHostError } from '../../exec/host-error.ts';
import { receiveCrossClusterSnapshot } from '../transfer/foreign-snapshot.ts';
import { dropIndexScript } from '../transfer/receive-tree.ts';
import { isDeviceTooSmallError } from '../transfer/sync-blocks.ts';
import { receiveFiles, receiveStateFiles } from '../transfer/sync-files.ts';
import {
  namePartlyReceivedEntry,
  volumeOfTransfer,
  isSentBaseCopy,
  listBaseEntries,
  nameSentBaseCopy,
  createStreamTag,
} from '../transfer/transfer-entries.ts';
import { withProgress } from '../transfer/transfer-progress.ts';
import type {
  CrossClusterSnapshotSource,
  ReceiveVolumeRequest,
  VolumeSource,
} from '../transfer/volume-transfer.ts';
import type { Disk } from '../block/block-devices.ts';
import { nameSnapshot, parseSnapshot } from '../content/tree-entries.ts';
import { setTreeOwner, sharedVolumeIdMap, fileAccessIdMapOf } from '../content/tree-owners.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import { nameRawDisk, roundRawBytes } from '../raw/raw-device.ts';
import {
  addRawDisk,
  canHoldRawDisks,
  exceedsRawLimit,
  readRawBytes,
  resizeRawDisk,
} from '../raw/raw-disks.ts';
import type { DiskSpace } from '../file-system-size-for-disk-file.ts';
import { formatWithRawDisk, type DiskStreams, type StreamPart } from './disk-streams.ts';
import { clone, removeDiskIfExists, commitTemporaryDisk, withTemporaryDisk } from './temporary-disks.ts';
import {
  privilegeLimitOfVolume,
  createEmptyFileSystem,
  createFileSystemWithRawDisk,
  setVolumeOwner,
} from './fill-disk.ts';
import { attach, mount, unmount } from './mounts.ts';
import {
  directoryOf,
  findDisk,
  listPoolDisks,
  requireDisk,
  type LockedVolumeContext,
} from './pool-call-context.ts';
import { measureVolumeShape } from './sizes.ts';
import type { ReportProgress } from '../../shared/jobs.ts';

/** Receives the missing snapshots, and then the volume. Each gets its name only when it is complete. */
export async function receiveDisk(turn: LockedVolumeContext, asked: ReceiveVolumeRequest): Promise<void> {
  const reception = { ...asked, disk: await chooseRawSpace(turn, asked) };
  const { volume, offer, isChanging, disk: space } = reception;
  for (const [index, snapshot] of offer.snapshots.entries()) {
    if (findDisk(turn, nameSnapshot({ volume, snapshot })) !== undefined) continue;
    const report: ReportProgress = (progress, bytes) =>
      turn.report(`snapshot ${index + 1} of ${offer.snapshots.length}, ${progress}`, bytes);
    await receivePart(
      await listPoolDisks({ ...turn, report }),
      { ...reception, isChanging: false },
      snapshot,
    );
  }
  if (reception.isLeftOut !== true) await receivePart(await listPoolDisks(turn), reception, undefined);
  else if (!isChanging && space !== undefined) {
    // Create the raw disk at its full size now, because a live move writes into it and cannot resize it.
    const now = await listPoolDisks(turn);
    await withTemporaryDisk(now, volume, async (draft) =>
      setVolumeOwner(now, await createFileSystemWithRawDisk(now, draft, space), offer),
    );
  }
  if (isChanging || reception.isRepeated === true) return;
  const now = await listPoolDisks(turn);
  for (const { name } of now.disks) {
    if (reception.keepsBase === true && isSentBaseCopy(name)) continue;
    const found = parseSnapshot(name);
    const isDeleted = found?.volume === volume && !offer.snapshots.includes(found.snapshot);
    if (isDeleted || volumeOfTransfer(name) === volume) await removeDiskIfExists(now, name);
  }
}

/** Returns undefined if the volume should not have a raw disk here. */
async function chooseRawSpace(
  turn: LockedVolumeContext,
  { disk, offer }: ReceiveVolumeRequest,
): Promise<DiskSpace | undefined> {
  if (disk === undefined || offer.hasDisk !== true || !(await canHoldRawDisks(turn))) return undefined;
  return { ...disk, diskBytes: offer.rawBytes ?? offer.fileBytes ?? disk.diskBytes };
}

async function receivePart(
  turn: LockedVolumeContext,
  reception: ReceiveVolumeRequest,
  snapshot: string | undefined,
): Promise<void> {
  const { files, idMap, sessions, signal } = turn;
  const { volume, offer, isChanging, sizeBytes = offer.sizeBytes } = reception;
  const name = snapshot === undefined ? volume : nameSnapshot({ volume, snapshot });
  const { streams } = turn.fileSystems;
  if (
    streams !== undefined &&
    offer.format === (reception.disk === undefined ? streams.format : formatWithRawDisk(streams))
  )
    return receiveByStream(turn, streams, name, { ...reception, snapshot });
  const findAlike = (entry: string): Disk | undefined => {
    const found = findDisk(turn, entry);
    return (found?.raw === undefined) === (reception.disk === undefined) ? found : undefined;
  };
  const create = (work: LockedVolumeContext, draft: string): Promise<Disk> =>
    reception.disk === undefined
      ? createEmptyFileSystem(work, draft, sizeBytes)
      : createFileSystemWithRawDisk(work, draft, reception.disk);
  const begun = findAlike(namePartlyReceivedEntry(name));
  // The files of a snapshot are written in place and compared only by size and time, so they need an empty disk.
  const bases = snapshot === undefined ? listBaseEntries(reception.bases) : [];
  const earlier = [name, ...bases].map(findAlike).find((one) => one !== undefined);
  const disk = begun ?? (await begin(turn, name, earlier, create));
  const directory = await mount(turn, disk);
  await setTreeOwner(files, sharedVolumeIdMap, directory, signal);
  const pass = {
    draft: { directory, owner: 0, storedAs: 0, ids: fileAccessIdMapOf(sharedVolumeIdMap, idMap) },
    source: withProgress(turn, reception.source, turn.report),
    isFirst: (begun ?? earlier) === undefined,
    allowance: privilegeLimitOfVolume(offer, true),
    offer,
    snapshot,
    isChanging,
  };
  try {
    await receiveFitting(turn, disk, (isRepeated) =>
      receiveFiles(turn, { ...pass, isFirst: pass.isFirst && !isRepeated }, signal),
    );
  } catch (error) {
    if (!isHostError(error, 'NoSpace') || !(await enlarge(turn, disk))) throw error;
    return receivePart(await listPoolDisks(turn), reception, snapshot);
  }
  if (isChanging) return unmount(turn, disk.name, disk);
  if (offer.hasState) await receiveStateFiles(sessions, pass, signal);
  await files.run('sh', ['-c', dropIndexScript, 'tidy', directory], signal);
  await commitTemporaryDisk(turn, await setVolumeOwner(turn, disk, offer), name);
}

/**
 * A disk's length is known only at the end of a transfer. A raw disk is then resized, and what did not fit is fetched again.
 */
async function receiveFitting(
  turn: LockedVolumeContext,
  { name, raw }: Disk,
  receive: (isRepeated: boolean) => Promise<void>,
  maxBytes = Infinity,
): Promise<void> {
  if (raw === undefined) return receive(false);
  const hadBytes = await readRawBytes(turn, raw);
  const fit = async (): Promise<boolean> => {
    const file = join(directoryOf(turn, name), 'rootfs', machineDiskFile);
    const diskBytes = Number(await turn.files.run('stat', ['--format=%s', '--', file], turn.signal));
    if (diskBytes > Math.max(hadBytes, maxBytes)) throw exceedsRawLimit(diskBytes);
    if (roundRawBytes(diskBytes) !== hadBytes) await resizeRawDisk(turn, raw, diskBytes);
    return diskBytes > hadBytes;
  };
  await receive(false).catch(async (error: unknown) => {
    if (!isDeviceTooSmallError(error) || !(await fit())) throw error;
    await receive(true);
  });
  await fit();
}

/** Receives a snapshot from another cluster. It starts as a clone of its volume, so it can be no larger than the volume. */
export async function receiveForeignDisk(
  turn: LockedVolumeContext,
  volume: string,
  name: string,
  from: CrossClusterSnapshotSource,
): Promise<void> {
  const { files, fileSystems, idMap, pool, signal } = turn;
  await attach(turn, volume);
  const origin = requireDisk(turn, volume);
  const shape = await measureVolumeShape(turn, origin);
  await withTemporaryDisk(turn, name, async (draft) => {
    const disk = await clone(turn, origin, draft);
    if (fileSystems.capacity.kind === 'quotas')
      await fileSystems.capacity.limit(pool, disk, from.sizeBytes, signal);
    const directory = await mount(turn, disk);
    await setTreeOwner(files, sharedVolumeIdMap, directory, signal);
    const tree = { directory, owner: 0, storedAs: 0, ids: fileAccessIdMapOf(sharedVolumeIdMap, idMap) };
    const target = {
      draft: tree,
      allowance: privilegeLimitOfVolume(shape, shape.isShared && from.isTrusted === true),
    };
    const foreign = { ...from, source: withProgress(turn, from.source, turn.report) };
    await receiveFitting(
      turn,
      disk,
      () => receiveCrossClusterSnapshot(turn, target, foreign, signal),
      from.sizeBytes ?? 0,
    );
    return setVolumeOwner(turn, disk, shape);
  });
}

async function receiveByStream(
  turn: LockedVolumeContext,
  streams: DiskStreams,
  name: string,
  part: ReceiveVolumeRequest & StreamPart,
): Promise<void> {
  const arriving = namePartlyReceivedEntry(name);
  const source = withProgress(turn, part.source, turn.report);
  // Hide the disk of an earlier pass: this stream builds on it, and it is gone by the time the new disk is renamed.
  const disks = turn.disks.filter((disk) => disk.name !== arriving);
  const isBase = part.keepsBase === true && part.snapshot === undefined;
  const isKept = part.isChanging || part.isRepeated === true || isBase;
  await withTemporaryDisk({ ...turn, disks }, isKept ? arriving : name, async (draft) => {
    const own = await streams.receive(turn.pool, draft, { ...part, source }, turn.signal);
    const disk =
      part.disk === undefined
        ? own
        : { ...own, raw: await receiveRawStream(turn, streams, draft, { ...part, source }) };
    await removeDiskIfExists(turn, arriving);
    // A snapshot stays unmodified, so that it can be sent on incrementally.
    return isKept || part.snapshot !== undefined ? disk : setVolumeOwner(turn, disk, part.offer);
  });
  if (!isKept || part.isChanging) return;
  const now = await listPoolDisks(turn);
  await withTemporaryDisk(now, name, async (draft) =>
    setVolumeOwner(now, await clone(now, requireDisk(now, arriving), draft), part.offer),
  );
  if (!isBase) return;
  const kept = nameSentBaseCopy(name, createStreamTag(part.tag, turn.clock.now()));
  await turn.fileSystems.rename(turn.pool, requireDisk(now, arriving), kept, turn.signal);
}

function receiveRawStream(
  turn: LockedVolumeContext,
  streams: DiskStreams,
  draft: string,
  part: StreamPart,
): Promise<Disk> {
  const source: VolumeSource = (call, ...rest) =>
    part.source(call.kind === 'stream' ? { ...call, isRaw: true } : call, ...rest);
  return streams.receive(
    turn.pool,
    nameRawDisk(draft),
    { ...part, volume: nameRawDisk(part.volume), bases: (part.bases ?? []).map(nameRawDisk), source },
    turn.signal,
  );
}

/** Starts from a clone of the existing disk, if there is one, because most of its data is still current. */
async function begin(
  turn: LockedVolumeContext,
  name: string,
  earlier: Disk | undefined,
  create: (turn: LockedVolumeContext, draft: string) => Promise<Disk>,
): Promise<Disk> {
  const arriving = namePartlyReceivedEntry(name);
  // Discard what an earlier pass has received, because it has the wrong layout (raw disk or file).
  await removeDiskIfExists(turn, arriving);
  const now = { ...turn, disks: turn.disks.filter((disk) => disk.name !== arriving) };
  await withTemporaryDisk(now, arriving, (draft) =>
    earlier === undefined ? create(now, draft) : clone(now, earlier, draft),
  );
  return requireDisk(await listPoolDisks(turn), namePartlyReceivedEntry(name));
}

/** Doubles the disk: a volume without a limit does not report its size, and a changed file briefly exists twice. */
async function enlarge(turn: LockedVolumeContext, disk: Disk): Promise<boolean> {
  const { fileSystems, pool, signal } = turn;
  const { capacity } = fileSystems;
  if (capacity.kind !== 'sizes') return false;
  const had = await capacity.read(pool, disk, signal);
  const { totalBytes, usedBytes } = await fileSystems.measure(pool, signal);
  if (had > totalBytes - usedBytes) return false;
  if (await capacity.grow(pool, disk, capacity.choose(pool, 2 * had), signal)) return true;
  const diskBytes = disk.raw && (await readRawBytes(turn, disk.raw));
  await removeDiskIfExists(await listPoolDisks(turn), disk.name);
  await withTemporaryDisk(await listPoolDisks(turn), disk.name, async (draft) => {
    const larger = await createEmptyFileSystem(turn, draft, 2 * had);
    return diskBytes === undefined ? larger : addRawDisk(turn, larger, diskBytes);
  });
  return true;
}
