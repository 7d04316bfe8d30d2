import { isHostError } from '../../exec/host-error.ts';
import { receiveForeign } from '../../transfer/foreign-snapshot.ts';
import { counted, dropIndexScript } from '../../transfer/receive-tree.ts';
import { receiveFiles, receiveState } from '../../transfer/sync-files.ts';
import { nameArriving, volumeOfTransfer } from '../../transfer/transfer-entries.ts';
import type { ForeignOrigin, Reception } from '../../transfer/volume-transfer.ts';
import type { Disk } from '../block/block-devices.ts';
import { nameSnapshot, parseSnapshot } from '../content/tree-entries.ts';
import { giveTo, sharedIds, workerOf } from '../content/tree-owners.ts';
import type { DiskStreams, StreamPart } from './disk-streams.ts';
import { clone, discard, place, withDraft } from './drafts.ts';
import { allowanceOfShape, createEmpty, markOwner } from './fill-disk.ts';
import { attach, mount, unmount } from './mounts.ts';
import { findDisk, look, requireDisk, type Turn } from './pool-work.ts';
import { readShape } from './sizes.ts';

/** The snapshots that are not here yet, and then the volume. Each gets its name only when it is whole. */
export async function receiveDisk(turn: Turn, reception: Reception): Promise<void> {
  const { volume, offer, isChanging } = reception;
  for (const [index, snapshot] of offer.snapshots.entries()) {
    if (findDisk(turn, nameSnapshot({ volume, snapshot })) !== undefined) continue;
    const report = (progress: string): void =>
      turn.report(`snapshot ${index + 1} of ${offer.snapshots.length}, ${progress}`);
    await receivePart(await look({ ...turn, report }), { ...reception, isChanging: false }, snapshot);
  }
  if (reception.isLeftOut !== true) await receivePart(await look(turn), reception, undefined);
  if (isChanging || reception.isRepeated === true) return;
  const now = await look(turn);
  for (const { name } of now.disks) {
    const found = parseSnapshot(name);
    const isDeleted = found?.volume === volume && !offer.snapshots.includes(found.snapshot);
    if (isDeleted || volumeOfTransfer(name) === volume) await discard(now, name);
  }
}

async function receivePart(turn: Turn, reception: Reception, snapshot: string | undefined): Promise<void> {
  const { files, idMap, sessions, signal } = turn;
  const { volume, offer, isChanging, sizeBytes = offer.sizeBytes } = reception;
  const name = snapshot === undefined ? volume : nameSnapshot({ volume, snapshot });
  const { streams } = turn.fileSystems;
  if (streams !== undefined && streams.format === offer.format)
    return receiveByStream(turn, streams, name, { ...reception, snapshot });
  const begun = findDisk(turn, nameArriving(name));
  const disk = begun ?? (await begin(turn, name, sizeBytes));
  const directory = await mount(turn, disk);
  await giveTo(files, sharedIds, directory, signal);
  const pass = {
    draft: { directory, owner: 0, storedAs: 0, ids: workerOf(sharedIds, idMap) },
    source: counted(turn, reception.source, turn.report),
    isFirst: (begun ?? findDisk(turn, name)) === undefined,
    allowance: allowanceOfShape(offer, true),
    offer,
    snapshot,
    isChanging,
  };
  try {
    await receiveFiles(turn, pass, signal);
  } catch (error) {
    if (!isHostError(error, 'NoSpace') || !(await enlarge(turn, disk))) throw error;
    return receivePart(await look(turn), reception, snapshot);
  }
  if (isChanging) return unmount(turn, disk.name, disk);
  if (offer.hasState) await receiveState(sessions, pass, signal);
  await files.run('sh', ['-c', dropIndexScript, 'tidy', directory], signal);
  await place(turn, await markOwner(turn, disk, offer), name);
}

/** A snapshot that begins as a clone of its volume, and so has no more room than that. */
export async function receiveForeignDisk(
  turn: Turn,
  volume: string,
  name: string,
  from: ForeignOrigin,
): Promise<void> {
  const { files, fileSystems, idMap, pool, signal } = turn;
  await attach(turn, volume);
  const origin = requireDisk(turn, volume);
  const shape = await readShape(turn, origin);
  await withDraft(turn, name, async (draft) => {
    const disk = await clone(turn, origin, draft);
    if (fileSystems.capacity.kind === 'quotas')
      await fileSystems.capacity.limit(pool, disk, from.sizeBytes, signal);
    const directory = await mount(turn, disk);
    await giveTo(files, sharedIds, directory, signal);
    const tree = { directory, owner: 0, storedAs: 0, ids: workerOf(sharedIds, idMap) };
    const target = {
      draft: tree,
      allowance: allowanceOfShape(shape, shape.isShared && from.isTrusted === true),
    };
    await receiveForeign(turn, target, { ...from, source: counted(turn, from.source, turn.report) }, signal);
    return markOwner(turn, disk, shape);
  });
}

async function receiveByStream(
  turn: Turn,
  streams: DiskStreams,
  name: string,
  part: Reception & StreamPart,
): Promise<void> {
  const arriving = nameArriving(name);
  const source = counted(turn, part.source, turn.report);
  // What an earlier pass has brought is the base of this stream, and gone by the time that gets its name.
  const disks = turn.disks.filter((disk) => disk.name !== arriving);
  const isKept = part.isChanging || part.isRepeated === true;
  await withDraft({ ...turn, disks }, isKept ? arriving : name, async (draft) => {
    const disk = await streams.receive(turn.pool, draft, { ...part, source }, turn.signal);
    await discard(turn, arriving);
    // A snapshot stays as it came, so that it can be sent on as a difference.
    return isKept || part.snapshot !== undefined ? disk : markOwner(turn, disk, part.offer);
  });
  if (!isKept || part.isChanging) return;
  const now = await look(turn);
  await withDraft(now, name, async (draft) =>
    markOwner(now, await clone(now, requireDisk(now, arriving), draft), part.offer),
  );
}

/** Of a volume that is here, most is still right. */
async function begin(turn: Turn, name: string, sizeBytes: number | undefined): Promise<Disk> {
  const earlier = findDisk(turn, name);
  await withDraft(turn, nameArriving(name), (draft) =>
    earlier === undefined ? createEmpty(turn, draft, sizeBytes) : clone(turn, earlier, draft),
  );
  return requireDisk(await look(turn), nameArriving(name));
}

/** A volume without a limit does not say how much it holds, and a file that has changed is here twice for a while. */
async function enlarge(turn: Turn, disk: Disk): Promise<boolean> {
  const { fileSystems, pool, signal } = turn;
  const { capacity } = fileSystems;
  if (capacity.kind !== 'sizes') return false;
  const had = await capacity.read(pool, disk, signal);
  const { totalBytes, usedBytes } = await fileSystems.measure(pool, signal);
  if (had > totalBytes - usedBytes) return false;
  if (await capacity.grow(pool, disk, capacity.choose(pool, 2 * had), signal)) return true;
  await discard(await look(turn), disk.name);
  await withDraft(await look(turn), disk.name, (draft) => createEmpty(turn, draft, 2 * had));
  return true;
}
