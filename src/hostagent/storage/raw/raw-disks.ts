import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { HostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { RawDevices } from '../mounted/file-system-backend.ts';
import { directoryOf, type PoolCallContext } from '../mounted/pool-call-context.ts';
import { exposeRawDevice, nameRawDisk, rawMarker, roundRawBytes, denyRawDeviceAccess } from './raw-device.ts';

const gently = { isTakeover: false };
// Creates a sparse placeholder for the disk file. Transfers need it, because rsync deletes files that the sender lacks.
const beginScript = `cd -- "$1" && mkdir -p ${rawMarker} rootfs && umask 077 && exec truncate --size="$2" rootfs/${machineDiskFile}`;

function devicesOf({ fileSystems, pool }: PoolCallContext): RawDevices {
  if (fileSystems.raw !== undefined) return fileSystems.raw;
  throw new HostError('NotSupported', `using a raw disk: pool ${pool.name} has no block devices`);
}

export async function canHoldRawDisks({
  fileSystems: { raw },
  pool,
  signal,
}: PoolCallContext): Promise<boolean> {
  return raw !== undefined && ((await raw.canHoldRawDisks?.(pool, signal)) ?? true);
}

/** Adds an empty raw disk to a mounted file system that is being created (`draft`), and returns the pair. */
export async function addRawDisk(work: PoolCallContext, draft: Disk, diskBytes: number): Promise<Disk> {
  const { files, pool, signal } = work;
  const sizeBytes = roundRawBytes(diskBytes);
  await files.run('sh', ['-c', beginScript, 'begin', directoryOf(work, draft.name), `${sizeBytes}`], signal);
  const raw = await devicesOf(work).create(pool, nameRawDisk(draft.name), sizeBytes, signal);
  await mapRawDisk(work, draft.name, raw);
  return { ...draft, raw };
}

/** Maps the raw disk that is paired with the mounted file system `name`, and returns its device. */
export async function mapRawDisk(
  work: PoolCallContext,
  name: string,
  raw: Disk,
  how = gently,
): Promise<string> {
  const device = await devicesOf(work).map(work.pool, raw, how, work.signal);
  await exposeRawDevice(directoryOf(work, name), device);
  return device;
}

export function unmapRawDisk(work: PoolCallContext, raw: Disk): Promise<void> {
  return devicesOf(work).unmap(work.pool, raw, work.signal);
}

/** Throws for a mounted file system whose raw disk is gone, which would otherwise be mistaken for a blank disk. */
export async function requireRawDiskPresent(work: PoolCallContext, { name, raw }: Disk): Promise<void> {
  if (raw !== undefined) return;
  const search = [directoryOf(work, name), '-maxdepth', '1', '-name', rawMarker, '-type', 'd'];
  if ((await work.files.run('find', search, work.signal)) === '') return;
  await denyRawDeviceAccess(directoryOf(work, name));
  throw new HostError(
    'NotFound',
    `opening ${name} in pool ${work.pool.name}: its raw disk is missing; an interrupted rename or deletion must be finished first`,
  );
}

export async function readRawBytes(work: PoolCallContext, raw: Disk): Promise<number> {
  const device = await devicesOf(work).map(work.pool, raw, gently, work.signal);
  return readDeviceBytes(work, device);
}

async function readDeviceBytes({ files, signal }: PoolCallContext, device: string): Promise<number> {
  return Number(await files.run('blockdev', ['--getsize64', device], signal));
}

/** Grows or shrinks the raw disk. */
export function resizeRawDisk(work: PoolCallContext, raw: Disk, diskBytes: number): Promise<void> {
  return devicesOf(work).resize(work.pool, raw, roundRawBytes(diskBytes), work.signal);
}

/** Grows the raw disk, even while it is in use. Returns its previous size. */
export async function growRawDisk(work: PoolCallContext, raw: Disk, diskBytes: number): Promise<number> {
  const hadBytes = await readRawBytes(work, raw);
  if (hadBytes < diskBytes) await resizeRawDisk(work, raw, diskBytes);
  return hadBytes;
}

/** The mount of a block volume is not busy while QEMU has its device open. */
export async function requireRawIdle(work: PoolCallContext, name: string, device: string): Promise<void> {
  if ((await work.files.run(diskProgram, ['locked', device], work.signal)) !== '')
    throw new HostError('Busy', `releasing ${name} in pool ${work.pool.name}: a VM is using its disk`);
}

export function exceedsRawLimit(diskBytes: number): HostError {
  return new HostError(
    'NoSpace',
    `creating a disk: its source has ${humanizeBytes(diskBytes)} and cannot shrink; set at least that size`,
  );
}
