import { join } from 'node:path';
import { isHostError, HostError } from '../../exec/host-error.ts';
import { runWithStreamedInput, streamCommandOutput } from '../../exec/stream-command.ts';
import { maxIds, roundIdCount } from '../../exec/id-map.ts';
import { buildReceiveBlocksCommand, buildSendBlocksCommand } from '../transfer/sync-blocks.ts';
import type { Disk } from '../block/block-devices.ts';
import { copyTimeoutMs } from '../content/copy-files.ts';
import { nameImage, nameSnapshot } from '../content/tree-entries.ts';
import {
  setTreeOwner,
  readOwnerIds,
  readRecordedIdMap,
  sharedVolumeIdMap,
  fileAccessIdMapOf,
} from '../content/tree-owners.ts';
import { exceedsDefaultPrivileges, type PrivilegeLimit } from '../content/tree-rights.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import { findUnpackLimitError, unpackWithinLimit } from '../content/unpack-limit.ts';
import { isWorthCaching, unpackImageOrStream } from '../content/unpack-origin.ts';
import type { VolumeImage, VolumeOrigin } from '../driver.ts';
import { roundRawBytes, findRawDevice } from '../raw/raw-device.ts';
import { addRawDisk, canHoldRawDisks, exceedsRawLimit, growRawDisk, readRawBytes } from '../raw/raw-disks.ts';
import { fileSystemSizeForRawDisk, type DiskSpace } from '../file-system-size-for-disk-file.ts';
import { nameUnpackScratchDisk, nameReplacementDisk, volumeOrImageOfDisk } from './disk-names.ts';
import { clone, removeDiskIfExists, withVolumeLock, withTemporaryDisk } from './temporary-disks.ts';
import { flushTimeoutMs, mount } from './mounts.ts';
import {
  findDisk,
  directoryOf,
  listPoolDisks,
  withoutCancellation,
  requireDisk,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';

/** The fields have the same meaning as in `VolumeSpec`. */
export interface VolumeShape {
  readonly isShared?: boolean;
  readonly idCount?: number | undefined;
  readonly sizeBytes?: number | undefined;
  readonly disk?: DiskSpace | undefined;
}

type ImageOrigin = Extract<VolumeOrigin, { kind: 'image' }>;

const beginScript = 'cd -- "$1" && chmod 700 . && rm -df lost+found';

const measureScript = `
cd -- "$1/rootfs" && du -sxB1 --exclude=./${machineDiskFile} . | cut -f 1 || exit
[ -n "$(ls -A)" ] || echo 0
exec find . -maxdepth 1 -name ${machineDiskFile} -type f -links 1 -printf '%s\\n'
`;
const copyScript = `
exec find "$1/rootfs" -mindepth 1 -maxdepth 1 ! -name ${machineDiskFile} -exec cp -a -t "$2/rootfs" -- {} +
`;

export async function fillDisk(
  turn: LockedVolumeContext,
  name: string,
  from: VolumeOrigin,
  wanted: VolumeShape,
): Promise<Disk> {
  const shape = { ...wanted, disk: wanted.disk && ((await canHoldRawDisks(turn)) ? wanted.disk : undefined) };
  if (from.kind === 'nothing') return unpack(turn, name, undefined, shape);
  if (from.kind === 'image') {
    const kept = await findKept(turn, from, shape);
    if (kept === undefined) return unpack(turn, name, from.image, shape);
    const disk = await clone(turn, kept, name);
    if (from.image.maxBytes !== undefined) {
      const excess = await findUnpackLimitError(turn.files, await mount(turn, disk), from.image, turn.signal);
      if (excess !== undefined) throw excess;
    } else if (disk.raw !== undefined) {
      await mount(turn, disk);
      requireCounted(turn, await readRawBytes(turn, disk.raw), shape);
    }
    return shape.isShared === true || shape.idCount !== undefined ? setVolumeOwner(turn, disk, shape) : disk;
  }
  const origin = from.kind === 'snapshot' ? nameSnapshot(from) : from.volume;
  const disk = await clone(
    turn,
    findDisk(turn, nameReplacementDisk(origin)) ?? requireDisk(turn, origin),
    name,
  );
  return (await isMarkedAs(turn, from.volume, shape)) ? disk : setVolumeOwner(turn, disk, shape);
}

/** Whether the volume, and so its snapshots and clones, has the wanted owner. False if that is unknown without mounting it. */
async function isMarkedAs(
  work: PoolCallContext,
  volume: string,
  { isShared, idCount }: VolumeShape,
): Promise<boolean> {
  // An empty mount point is owned by root too, so only another owner proves that the mounted volume is marked.
  if (isShared === true || idCount !== undefined) return false;
  const { base } = await readOwnerIds(work, directoryOf(work, volume), work.signal).catch(
    () => sharedVolumeIdMap,
  );
  return base !== sharedVolumeIdMap.base;
}

/** Creates an empty file system that is mounted, and accessible only to root. */
export async function createEmptyFileSystem(
  work: PoolCallContext,
  name: string,
  sizeBytes: number | undefined,
): Promise<Disk> {
  const disk = await work.fileSystems.create(work.pool, name, sizeBytes, work.signal);
  await work.files.run('sh', ['-c', beginScript, 'begin', await mount(work, disk)], work.signal);
  return disk;
}

/** Like `createEmptyFileSystem`, with a blank raw disk. */
export async function createFileSystemWithRawDisk(
  work: PoolCallContext,
  name: string,
  space: DiskSpace,
): Promise<Disk> {
  return addRawDisk(
    work,
    await createEmptyFileSystem(work, name, fileSystemSizeForRawDisk(space)),
    space.diskBytes,
  );
}

/**
 * Sets the owner of the volume's directory, which records its type: root for a volume that containers share, and any other
 * owner for a volume that gets its own ID range on the host where it is attached.
 */
export async function setVolumeOwner(work: PoolCallContext, disk: Disk, shape: VolumeShape): Promise<Disk> {
  const directory = await mount(work, disk);
  // A clone with fewer IDs than its origin would lose file owners.
  const count = Math.max(
    roundIdCount(shape.idCount),
    (await readRecordedIdMap(work.files, directory, work.signal)).count,
  );
  await setTreeOwner(
    work.files,
    shape.isShared === true ? sharedVolumeIdMap : { ...work.idMap, count },
    directory,
    work.signal,
  );
  // Unlike umount, sync reports when writes have failed because the thin pool is full.
  await work.files.run('sync', ['-f', '--', directory], work.signal, flushTimeoutMs);
  return disk;
}

export function privilegeLimitOfVolume(
  { isShared, idCount }: VolumeShape,
  isPrivileged: boolean,
): PrivilegeLimit {
  return { idCount: isShared === true ? maxIds : roundIdCount(idCount), isPrivileged };
}

/** Throws if an image's disk is larger than the volume's size allows, because the excess would escape the quota. */
function requireCounted(
  { fileSystems: { capacity }, pool }: PoolCallContext,
  diskBytes: number,
  shape: VolumeShape,
): void {
  if (capacity.kind === 'quotas' || shape.sizeBytes === undefined) return;
  const maxBytes = Math.max(capacity.choose(pool, shape.sizeBytes), capacity.choose(pool));
  if (diskBytes > roundRawBytes(maxBytes)) throw exceedsRawLimit(diskBytes);
}

async function unpack(
  turn: LockedVolumeContext,
  name: string,
  image: VolumeImage | undefined,
  shape: VolumeShape,
): Promise<Disk> {
  const { disk: space } = shape;
  if (space === undefined) return unpackFiles(turn, name, image, shape);
  if (image === undefined)
    return setVolumeOwner(turn, await createFileSystemWithRawDisk(turn, name, space), shape);
  const create = (needed: Required<DiskSpace>): Promise<Disk> => {
    requireCounted(turn, needed.diskBytes, shape);
    const spareBytes = Math.max(needed.spareBytes, space.spareBytes ?? 0);
    return createFileSystemWithRawDisk(turn, name, { diskBytes: needed.diskBytes, spareBytes });
  };
  const streamed = image.stream?.disk;
  const disk = await (streamed
    ? create(streamed)
    : unpackThroughScratch(turn, name, { image, shape }, create));
  if (streamed) await unpackInto(turn, name, image, shape);
  // Zeroing a thick volume takes long, so it is done in this job and not at the first start.
  if (disk.raw !== undefined && !turn.fileSystems.areClonedAtOnce(turn.pool))
    await growRawDisk(turn, disk.raw, space.diskBytes);
  return setVolumeOwner(turn, disk, shape);
}

/** The programs that read a tenant's image are confined to a file system, and never get a device. */
async function unpackThroughScratch(
  turn: LockedVolumeContext,
  name: string,
  { image, shape }: { readonly image: VolumeImage; readonly shape: VolumeShape },
  create: (needed: Required<DiskSpace>) => Promise<Disk>,
): Promise<Disk> {
  const scratch = nameUnpackScratchDisk(turn.pool, volumeOrImageOfDisk(name));
  await removeDiskIfExists(turn, scratch);
  let disk: Disk;
  try {
    await fillScratch(turn, scratch, image, shape);
    disk = await create(await measureDiskFile(turn, directoryOf(turn, scratch)));
    turn.report('copying the disk of its image');
    await copyToRawDisk(turn, directoryOf(turn, scratch), directoryOf(turn, name));
  } catch (error) {
    // If this fails, the scratch disk is removed later as a leftover.
    await listPoolDisks(withoutCancellation(turn))
      .then((now) => removeDiskIfExists(now, scratch))
      .catch(() => undefined);
    throw error;
  }
  await removeDiskIfExists(await listPoolDisks(turn), scratch);
  return disk;
}

/** A disk that is more than half full does not fit beside its `rootfs.img`. A thick pool gives the second half only then. */
async function fillScratch(
  turn: LockedVolumeContext,
  scratch: string,
  image: VolumeImage,
  shape: VolumeShape,
): Promise<void> {
  const { capacity } = turn.fileSystems;
  try {
    await unpackFiles(turn, scratch, image, shape);
  } catch (error) {
    if (image.hasDiskFile !== true || capacity.kind !== 'sizes' || !isHostError(error, 'NoSpace'))
      throw error;
    await removeDiskIfExists(await listPoolDisks(turn), scratch);
    const sizeBytes = 2 * capacity.choose(turn.pool, shape.sizeBytes);
    await unpackFiles(turn, scratch, image, { ...shape, sizeBytes });
  }
}

function unpackInto(
  work: PoolCallContext,
  name: string,
  image: VolumeImage,
  shape: VolumeShape,
): Promise<void> {
  const allowance = privilegeLimitOfVolume(shape, shape.isShared === true && image.isTrusted === true);
  const ids = fileAccessIdMapOf(sharedVolumeIdMap, work.idMap);
  const target = { directory: directoryOf(work, name), ids, storedAs: 0, allowance };
  return unpackImageOrStream(work, image, target, work.report, work.signal);
}

async function unpackFiles(
  work: PoolCallContext,
  name: string,
  image: VolumeImage | undefined,
  shape: VolumeShape,
): Promise<Disk> {
  const { files, signal } = work;
  const disk = await createEmptyFileSystem(work, name, shape.sizeBytes);
  const directory = directoryOf(work, name);
  if (image === undefined) await files.run('mkdir', ['--mode=755', '--', `${directory}/rootfs`], signal);
  else {
    const { capacity } = work.fileSystems;
    const fill = (): Promise<void> => unpackInto(work, name, image, shape);
    // A file system of fixed size limits the unpacking without a quota.
    if (capacity.kind === 'sizes') await fill();
    else await unpackWithinLimit(image, (bytes) => capacity.limit(work.pool, disk, bytes, signal), fill);
  }
  return setVolumeOwner(work, disk, shape);
}

/**
 * Returns the cached disk of an image that volumes are cloned from, or undefined if this volume should be unpacked directly.
 */
async function findKept(
  turn: LockedVolumeContext,
  from: ImageOrigin,
  shape: VolumeShape,
): Promise<Disk | undefined> {
  const { sizeBytes } = shape;
  const isRaw = shape.disk !== undefined;
  const { fileSystems, pool } = turn;
  const { capacity } = fileSystems;
  const moreBytes = capacity.kind === 'sizes' ? capacity.choose(pool, sizeBytes) - capacity.choose(pool) : 0;
  if (!fileSystems.areClonedAtOnce(pool) || !isWorthCaching(from.image) || (moreBytes < 0 && !isRaw))
    return undefined;
  const name = nameImage(from.digest);
  const found = findDisk(turn, name);
  if (found !== undefined && (found.raw !== undefined) === isRaw) return found;
  // The cache has this image as a raw disk. A volume that needs it as a file is rare, so it is unpacked without the cache.
  if (found?.raw !== undefined) return undefined;
  try {
    return await withVolumeLock(turn, name, (own) => keep(own, name, from.image, isRaw));
  } catch (error) {
    // Another member may have cached the image first.
    const other = findDisk(await listPoolDisks(turn), name);
    if (other !== undefined) return (other.raw !== undefined) === isRaw ? other : undefined;
    if (moreBytes > 0 && isHostError(error, 'NoSpace')) return undefined;
    // All tenants get clones of a cached image, so an image that needs more privileges is unpacked for each volume.
    if (isHostError(error, 'NotSupported') && exceedsDefaultPrivileges(privilegeLimitOfVolume(shape, false)))
      return undefined;
    throw error;
  }
}

async function keep(
  turn: LockedVolumeContext,
  name: string,
  image: VolumeImage,
  isRaw: boolean,
): Promise<Disk | undefined> {
  const found = findDisk(turn, name);
  if (found === undefined || (isRaw && found.raw === undefined)) {
    const shape = isRaw ? { disk: { diskBytes: 0 } } : {};
    await withTemporaryDisk(turn, name, (draft) => unpack(turn, draft, image, shape));
  }
  const kept = requireDisk(await listPoolDisks(turn), name);
  return (kept.raw !== undefined) === isRaw ? kept : undefined;
}

/** Returns the length of the disk file in a volume's directory, and the space that the other files take. */
async function measureDiskFile(
  { files, signal }: PoolCallContext,
  directory: string,
): Promise<Required<DiskSpace>> {
  const output = await files.run('sh', ['-c', measureScript, 'measure', directory], signal, copyTimeoutMs);
  const [spareBytes = 0, diskBytes] = output.trim().split('\n').map(Number);
  if (diskBytes !== undefined) return { diskBytes, spareBytes };
  throw new HostError(
    'NotSupported',
    'creating a disk: the image has none, so it is not one of a virtual machine or a block volume',
  );
}

/** Copies an unused volume whose disk is a file into one with a new raw disk. Both are given by their directories. */
async function copyToRawDisk(work: PoolCallContext, from: string, to: string): Promise<void> {
  const { files, sessions, signal } = work;
  const device = await findRawDevice(join(to, 'rootfs'));
  await runWithStreamedInput(
    sessions,
    buildReceiveBlocksCommand({ directory: to, storedAs: 0 }, device, true),
    (output, until) => streamCommandOutput(sessions, buildSendBlocksCommand(from), until, output),
    signal,
  );
  await files.run('sh', ['-c', copyScript, 'copy', from, to], signal, copyTimeoutMs);
}
