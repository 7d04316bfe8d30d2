import { createHash } from 'node:crypto';
import { statfs, type FileHandle } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import type { ExportedDisk } from '../api/formats/export-index.ts';
import { snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { resourcePath } from '../api/resource.ts';
import { streamStallMs } from '../api/storage/disk-work.ts';
import { idCountHeader, metadataBytesHeader } from '../api/storage/snapshot-content.ts';
import { systemClock } from '../base/clock.ts';
import { createDeadline, renewDeadlinePerChunk } from '../base/deadline.ts';
import { openNamelessFile, readRange } from '../base/nameless-file.ts';
import { streamFile } from '../base/tar/plain-files.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import { sendStreamingRequest } from '../runtime/send-streaming-request.ts';
import type { Client } from '../restore/client.ts';

const mebibyte = 1024 ** 2;
/** The free space that spooling must leave, because the database may be on the same file system. */
const keptFreeBytes = 1024 * mebibyte;
const recheckBytes = 16 * mebibyte;

/**
 * Yields a snapshot's disk as a tar entry, whose header needs the size first. So the packed disk is spooled to a file
 * without a name. A disk for which there is no space is only measured, and then packed a second time.
 */
export async function* exportDisk(
  { endpoint, clock = systemClock, signal: parent }: Client,
  { metadata }: Snapshot,
  name: string,
  spoolDirectory: string,
): AsyncGenerator<Buffer, { readonly disk: ExportedDisk; readonly idCount: number }> {
  using stall = createDeadline(clock, streamStallMs, 'waiting for more of the disk', parent);
  const { signal } = stall;
  const request = { method: 'GET', path: `${resourcePath(snapshots, metadata)}/content` } as const;
  const open = (): Promise<IncomingMessage> =>
    retryDuringElection(() => (signal.throwIfAborted(), sendStreamingRequest(endpoint, request, signal)));
  let response = await open();
  try {
    yield Buffer.alloc(0);
    await using spool = await openNamelessFile(spoolDirectory).catch(() => undefined);
    const measured = await spoolWhileItFits(
      renewDeadlinePerChunk<Buffer>(stall, response),
      spool,
      spoolDirectory,
    );
    // Without a spool file, add a margin: access times and tar's PID make the second packing differ slightly in size.
    const sizeBytes = measured.spool ? measured.sizeBytes : Math.ceil(measured.sizeBytes * 1.01) + mebibyte;
    const content = measured.spool
      ? readRange(measured.spool, { start: 0, end: sizeBytes })
      : padGzip((response = await open()), sizeBytes);
    const hash = createHash('sha256');
    async function* hashed(): AsyncGenerator<Buffer> {
      for await (const chunk of renewDeadlinePerChunk(stall, content)) {
        hash.update(chunk);
        yield chunk;
      }
    }
    yield* streamFile({ name, sizeBytes }, hashed(), systemClock.now());
    const { [metadataBytesHeader]: metadataBytes, [idCountHeader]: idCount = 0 } = response.headers;
    const disk = { digest: `sha256:${hash.digest('hex')}`, metadataBytes: Number(metadataBytes) };
    return { disk, idCount: Number(idCount) };
  } finally {
    response.destroy();
  }
}

/**
 * Reads all of the content, and returns the spool file only if all of it fit. The file never takes more
 * space than it leaves free.
 */
async function spoolWhileItFits(
  content: AsyncIterable<Buffer>,
  file: FileHandle | undefined,
  directory: string,
) {
  let spool = file;
  let sizeBytes = 0;
  let checkedBytes = 0;
  for await (const chunk of content) {
    sizeBytes += chunk.length;
    if (spool !== undefined && sizeBytes > checkedBytes) {
      checkedBytes = sizeBytes + recheckBytes;
      const { bavail, bsize } = await statfs(directory);
      if (bavail * bsize < checkedBytes + keptFreeBytes) {
        await spool.truncate();
        spool = undefined;
      }
    }
    await spool?.appendFile(chunk);
  }
  return { spool, sizeBytes };
}

/** Extends gzipped content to that size with an empty gzip member, whose comment takes up the difference (RFC 1952). */
async function* padGzip(content: AsyncIterable<Buffer>, sizeBytes: number): AsyncGenerator<Buffer> {
  const head = Buffer.from('1f8b0810000000000003', 'hex');
  const tail = Buffer.from('0003000000000000000000', 'hex');
  let leftBytes = sizeBytes - head.length - tail.length;
  for await (const chunk of content) {
    leftBytes -= chunk.length;
    yield chunk;
  }
  yield head;
  for (; leftBytes > 0; leftBytes -= mebibyte) yield Buffer.alloc(Math.min(leftBytes, mebibyte), ' ');
  yield tail;
}
