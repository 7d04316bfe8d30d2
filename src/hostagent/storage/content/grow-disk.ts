import { join } from 'node:path';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { HostError } from '../../exec/host-error.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { PoolRef, StorageStep } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { roundRawBytes } from '../raw/raw-device.ts';
import { findEntry, inspectPool } from './tree-entries.ts';
import { machineDiskFile } from './unpack-disk.ts';

// The timeout is long, because growing a disk waits until the guest's pending writes are flushed.
const growMs = 120_000;

export async function growDisk(
  files: PoolFiles,
  pool: PoolRef,
  { name, sizeBytes }: Extract<StorageStep, { action: 'growDisk' }>,
  signal: AbortSignal,
): Promise<void> {
  const { entries } = await inspectPool(files, pool, signal);
  await growDiskInDirectory(files, findEntry(pool, entries, name), sizeBytes, signal);
}

export async function growDiskInDirectory(
  files: PoolFiles,
  directory: string,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<void> {
  const disk = join(directory, 'rootfs', machineDiskFile);
  const had = Number(await files.run(diskProgram, ['grow', disk, `${sizeBytes}`], signal, growMs));
  refuseShrinking(had, sizeBytes);
}

/** Throws if the disk would shrink. The new size is rounded up first, as block device pools do with a disk's size. */
export function refuseShrinking(had: number, sizeBytes: number): void {
  if (had > roundRawBytes(sizeBytes))
    throw new HostError(
      'NotSupported',
      `resizing a block volume: it has ${humanizeBytes(had)} and cannot shrink; set at least that size`,
    );
}
