import { isHostError } from '../../exec/host-error.ts';
import { mostIds, roundIdCount } from '../../id-map.ts';
import type { Disk } from '../block/block-devices.ts';
import { nameImage, nameSnapshot } from '../content/tree-entries.ts';
import { giveTo, readIds, readMark, sharedIds, workerOf } from '../content/tree-owners.ts';
import { exceedsUsual, type Allowance } from '../content/tree-rights.ts';
import { unpackImage } from '../content/unpack-image.ts';
import { findExcess, unpackWithinLimit } from '../content/unpack-limit.ts';
import type { VolumeImage, VolumeOrigin } from '../driver.ts';
import { nameSuccessor } from './disk-names.ts';
import { clone, inTurn, withDraft } from './drafts.ts';
import { flushMs, mount } from './mounts.ts';
import { findDisk, directoryOf, look, requireDisk, type PoolWork, type Turn } from './pool-work.ts';

/** See `VolumeSpec`. */
export interface Shape {
  readonly isShared?: boolean;
  readonly idCount?: number | undefined;
  readonly sizeBytes?: number | undefined;
}

type ImageOrigin = Extract<VolumeOrigin, { kind: 'image' }>;

const beginScript = 'cd -- "$1" && chmod 700 . && rm -df lost+found';

export async function fillDisk(turn: Turn, name: string, from: VolumeOrigin, shape: Shape): Promise<Disk> {
  if (from.kind === 'nothing') return unpack(turn, name, undefined, shape);
  if (from.kind === 'image') {
    const kept = await findKept(turn, from, shape);
    if (kept === undefined) return unpack(turn, name, from.image, shape);
    const disk = await clone(turn, kept, name);
    if (from.image.mostBytes !== undefined) {
      const excess = await findExcess(turn.files, await mount(turn, disk), from.image, turn.signal);
      if (excess !== undefined) throw excess;
    }
    return shape.isShared === true || shape.idCount !== undefined ? markOwner(turn, disk, shape) : disk;
  }
  const origin = from.kind === 'snapshot' ? nameSnapshot(from) : from.volume;
  const disk = await clone(turn, findDisk(turn, nameSuccessor(origin)) ?? requireDisk(turn, origin), name);
  return (await isMarkedAs(turn, from.volume, shape)) ? disk : markOwner(turn, disk, shape);
}

/** Of a volume, and so of its snapshots and their clones. False where only mounting it would tell. */
async function isMarkedAs(work: PoolWork, volume: string, { isShared, idCount }: Shape): Promise<boolean> {
  // Root also owns a directory on which nothing is mounted, so only another owner proves anything.
  if (isShared === true || idCount !== undefined) return false;
  const { base } = await readIds(work, directoryOf(work, volume), work.signal).catch(() => sharedIds);
  return base !== sharedIds.base;
}

/** Mounted, and closed to everybody else. */
export async function createEmpty(
  work: PoolWork,
  name: string,
  sizeBytes: number | undefined,
): Promise<Disk> {
  const disk = await work.fileSystems.create(work.pool, name, sizeBytes, work.signal);
  await work.files.run('sh', ['-c', beginScript, 'begin', await mount(work, disk)], work.signal);
  return disk;
}

/** Any owner but root says that it gets ids of its own where it is attached. */
export async function markOwner(work: PoolWork, disk: Disk, shape: Shape): Promise<Disk> {
  const directory = await mount(work, disk);
  // A clone with fewer ids than its origin would lose owners.
  const count = Math.max(
    roundIdCount(shape.idCount),
    (await readMark(work.files, directory, work.signal)).count,
  );
  await giveTo(
    work.files,
    shape.isShared === true ? sharedIds : { ...work.idMap, count },
    directory,
    work.signal,
  );
  // Unlike umount, it tells when what was written has found no room in a thin pool.
  await work.files.run('sync', ['-f', '--', directory], work.signal, flushMs);
  return disk;
}

export function allowanceOfShape({ isShared, idCount }: Shape, isPrivileged: boolean): Allowance {
  return { idCount: isShared === true ? mostIds : roundIdCount(idCount), isPrivileged };
}

async function unpack(
  work: PoolWork,
  name: string,
  image: VolumeImage | undefined,
  shape: Shape,
): Promise<Disk> {
  const { files, idMap, signal, report } = work;
  const disk = await createEmpty(work, name, shape.sizeBytes);
  const directory = directoryOf(work, name);
  if (image === undefined) await files.run('mkdir', ['--mode=755', '--', `${directory}/rootfs`], signal);
  else {
    const allowance = allowanceOfShape(shape, shape.isShared === true && image.isTrusted === true);
    const { capacity } = work.fileSystems;
    const target = { directory, ids: workerOf(sharedIds, idMap), storedAs: 0, allowance };
    const fill = (): Promise<void> => unpackImage(work, image, target, report, signal);
    // A file system of a fixed size is a limit by itself.
    if (capacity.kind === 'sizes') await fill();
    else await unpackWithinLimit(image, (bytes) => capacity.limit(work.pool, disk, bytes, signal), fill);
  }
  return markOwner(work, disk, shape);
}

/** The disk of an image that volumes are clones of; undefined where this one is better unpacked by itself. */
async function findKept(turn: Turn, from: ImageOrigin, shape: Shape): Promise<Disk | undefined> {
  const { sizeBytes } = shape;
  const { fileSystems, pool } = turn;
  const { capacity } = fileSystems;
  const moreBytes = capacity.kind === 'sizes' ? capacity.choose(pool, sizeBytes) - capacity.choose(pool) : 0;
  if (
    !fileSystems.areClonedAtOnce(pool) ||
    from.image.isData === true ||
    from.image.isOfOneHost === true ||
    moreBytes < 0
  )
    return undefined;
  const name = nameImage(from.digest);
  try {
    return findDisk(turn, name) ?? (await inTurn(turn, name, (own) => keep(own, name, from.image)));
  } catch (error) {
    // Another member may have been first.
    const other = findDisk(await look(turn), name);
    if (other !== undefined || (moreBytes > 0 && isHostError(error, 'NoSpace'))) return other;
    // Every tenant gets clones of a kept image, so one that needs more rights is unpacked for each volume.
    if (isHostError(error, 'NotSupported') && exceedsUsual(allowanceOfShape(shape, false))) return undefined;
    throw error;
  }
}

async function keep(turn: Turn, name: string, image: VolumeImage): Promise<Disk> {
  if (findDisk(turn, name) === undefined)
    await withDraft(turn, name, (draft) => unpack(turn, draft, image, {}));
  return requireDisk(await look(turn), name);
}
