// tar writes a sparse file 512 bytes at a time, and cannot write to a device. So a VM's disk is taken out of its tarball.
import { createByteReader, type ByteReader } from '../../../base/tar/byte-reader.ts';
import type { Entry } from '../../../base/tar/entry.ts';
import { paddedBytes } from '../../../base/tar/header.ts';
import { readEntries } from '../../../base/tar/read-entries.ts';
import type { DiskInArchive } from '../driver.ts';
import { machineDiskFile } from './unpack-disk.ts';

/** Reads only up to the disk's header. `sizeBytes` is that of the whole tarball. */
export async function findDiskInArchive(
  archive: AsyncIterable<Buffer>,
  sizeBytes: number,
): Promise<DiskInArchive | undefined> {
  await using chunks = iterate(archive);
  let startBytes = 0;
  for await (const entry of readEntries(observe(chunks, ({ length }) => (startBytes += length)))) {
    if (!isDisk(entry)) continue;
    const { extents = [], sizeBytes: diskBytes } = entry;
    const spareBytes = Math.max(0, sizeBytes - countStoredBytes(entry));
    return { startBytes, extents, diskBytes, spareBytes };
  }
  return undefined;
}

/** Yields the tarball without the disk, which it gives to `write` instead. */
export async function* divertDisk(
  archive: AsyncIterable<Buffer>,
  write: (disk: Entry) => Promise<void>,
): AsyncGenerator<Buffer> {
  await using chunks = iterate(archive);
  const held: Buffer[] = [];
  /** The position in the tarball, and the end of the last disk's padding. */
  const at = { bytes: 0, skipsUntil: 0 };
  const reader = observe(chunks, (bytes) => {
    if (at.bytes >= at.skipsUntil) held.push(bytes);
    at.bytes += bytes.length;
  });
  let endBytes = 0;
  for await (const entry of readEntries(reader)) {
    const entryEndBytes = paddedBytes(at.bytes + countStoredBytes(entry));
    const headers = Buffer.concat(held.splice(0));
    if (isDisk(entry)) {
      // These bytes begin with the padding of the entry before.
      yield headers.subarray(0, headers.length - (at.bytes - endBytes));
      at.skipsUntil = entryEndBytes;
      await write(entry);
    } else {
      yield headers;
      for await (const _ of entry.content) yield* held.splice(0);
    }
    endBytes = entryEndBytes;
  }
  yield* held;
}

function isDisk({ name, type }: Entry): boolean {
  return name === machineDiskFile && type === 'file';
}

export function countStoredBytes({ extents = [] }: Pick<Entry, 'extents'>): number {
  return extents.reduce((sum, { lengthBytes }) => sum + lengthBytes, 0);
}

/** Returns a reader that shows `see` all that is consumed. */
function observe(chunks: AsyncIterator<Buffer>, see: (bytes: Buffer) => void): ByteReader {
  const reader = createByteReader(chunks);
  const show = <T extends Buffer | undefined>(bytes: T): T => {
    if (bytes !== undefined) see(bytes);
    return bytes;
  };
  return {
    peek: (count) => reader.peek(count),
    some: (max) => reader.some(max).then(show),
    exactly: (count) => reader.exactly(count).then(show),
  };
}

async function* iterate(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield* archive;
}
