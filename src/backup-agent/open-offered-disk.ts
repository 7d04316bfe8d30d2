import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { KnownRange } from '../api/storage/known-range.ts';
import type { BackupDirectory } from '../backup/backup-directory.ts';
import { nameSubject } from '../backup/backup-index.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { createByteReader, readSome } from '../base/tar/byte-reader.ts';
import { parseTar } from '../base/tar/plain-files.ts';
import { parseImageMetadata } from '../hostagent/image/image-metadata.ts';
import { findDiskInArchive } from '../hostagent/storage/content/split-disk-archive.ts';
import type { OfferedDisk } from '../hostagent/storage/offered-disks.ts';
import type { DiskOrder } from '../restore/sources/stream-disk.ts';

const stallMs = 15 * 60_000;

export interface ReadingObserver {
  readonly clock: Clock;
  /** Ends every read. */
  readonly signal: AbortSignal;
  readonly onProgress: (doneBytes: number) => void;
  /** Is called if the backup cannot be read, as opposed to the pool written. */
  readonly onFailure: (error: unknown) => void;
}

/** Reads the beginning of a disk in a backup, which is its metadata and then its tarball. */
export async function openOfferedDisk(
  directory: BackupDirectory,
  { backup, hasDisk, item }: DiskOrder,
  observer: ReadingObserver,
): Promise<OfferedDisk> {
  const { metadataBytes = 0, sizeBytes } = item;
  let metadata: Buffer | undefined;
  async function* read(signal: AbortSignal, known?: KnownRange): AsyncGenerator<Buffer> {
    let doneBytes = 0;
    const shifted = known && { ...known, startBytes: known.startBytes + metadataBytes };
    // A read from a dead file server cannot be aborted, so the observer is told without waiting for it.
    using stall = createDeadline(observer.clock, stallMs, 'reading the backup');
    stall.signal.addEventListener('abort', () => observer.onFailure(stall.signal.reason));
    for await (const chunk of directory.read(item, signal, shifted)) {
      stall.lift();
      observer.onProgress((doneBytes += chunk.length));
      yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
      stall.renew();
    }
  }
  async function* open(parent: AbortSignal, known?: KnownRange): AsyncGenerator<Buffer> {
    const signal = AbortSignal.any([parent, observer.signal]);
    try {
      await using chunks = read(signal, known);
      const reader = createByteReader(chunks);
      metadata = await reader.exactly(metadataBytes);
      // A full backup has a gzipped tarball.
      yield* item.restic === undefined
        ? pipeline(Readable.from(readSome(reader)), createGunzip({ chunkSize: 256 * 1024 }), () => undefined)
        : readSome(reader);
    } catch (error) {
      if (!signal.aborted) observer.onFailure(error);
      throw error;
    }
  }
  // In a full backup, the size of the other files is not known, and the volume's usual reserve has to hold them.
  const disk = hasDisk ? await findDiskInArchive(open(observer.signal), sizeBytes) : undefined;
  if (metadata === undefined) for await (const _ of open(observer.signal)) break;
  const text = parseTar(metadata ?? Buffer.alloc(0)).get('metadata.yaml') ?? '';
  const { properties } = parseImageMetadata(text.toString());
  return { description: `${nameSubject(item)} of backup ${backup}`, properties, stream: { open, disk } };
}
