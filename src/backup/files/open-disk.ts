import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { createByteReader, readSome, type ByteReader } from '../../base/tar/byte-reader.ts';
import type { Entry } from '../../base/tar/entry.ts';
import { tarBlockBytes } from '../../base/tar/header.ts';
import { readExtensions } from '../../base/tar/pax.ts';
import { readEntries } from '../../base/tar/read-entries.ts';
import type { BackupItem } from '../backup-index.ts';
import type { OpenedBackup } from '../open-backup.ts';

/** The files of an instance or volume in a backup. */
export interface Disk {
  /**
   * Each call reads from the start. A directory comes directly before everything below it. Entries that are neither on the way
   * to `name` nor below it may be left out.
   */
  readonly read: (name?: string) => AsyncIterable<Entry>;
  /** Whether damage is detected only by the checksum at the end. Encryption authenticates each chunk. */
  readonly isVerifiedAtEnd: boolean;
}

/** The longest path that a member packs, and its "./". */
const longestName = 65_536 + 2;
/** The list of immutable files, which is far larger than any other header. */
const maxFlagBytes = 8 * 1024 ** 2;

export function openDisk(
  { label, directory }: Pick<OpenedBackup, 'directory' | 'label'>,
  item: BackupItem,
  onProgress: (readBytes: number) => void,
  parent: AbortSignal,
): Disk {
  async function* read(): AsyncGenerator<Entry> {
    const ending = new AbortController();
    const signal = AbortSignal.any([parent, ending.signal]);
    const chunks = directory.read(item, signal)[Symbol.asyncIterator]();
    let readBytes = 0;
    const stored = createByteReader({
      async next() {
        // A file server that is gone ignores the signal.
        const next = await raceWithAbort(chunks.next(), signal);
        if (next.done === true) return next;
        const { buffer, byteOffset, length } = next.value;
        onProgress((readBytes += length));
        return { value: Buffer.from(buffer, byteOffset, length) };
      },
    });
    try {
      for await (const _ of readSome(stored, item.metadataBytes ?? 0));
      const reader = await decompress(stored);
      if (
        /^\d+ MUSTER\.flags=/.test((await reader.peek(tarBlockBytes + 32)).toString('latin1', tarBlockBytes))
      )
        await readExtensions(reader, maxFlagBytes);
      yield* readEntries(reader, longestName);
      // Decompression may end before its input does, and the checksum is compared only there.
      for await (const _ of readSome(stored));
    } finally {
      chunks.return?.().catch(() => undefined);
      ending.abort();
    }
  }
  return { read, isVerifiedAtEnd: !label.isEncrypted };
}

async function decompress(stored: ByteReader): Promise<ByteReader> {
  if ((await stored.peek(2)).toString('hex') !== '1f8b') return stored;
  const source = Readable.from(readSome(stored), { objectMode: false });
  // A failure reaches the reader through the last stream.
  const plain = pipeline(source, createGunzip({ chunkSize: 256 * 1024 }), () => undefined);
  return createByteReader(plain[Symbol.asyncIterator]());
}
