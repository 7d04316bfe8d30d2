import type { FileHandle } from 'node:fs/promises';
import { mebibyte } from '../../base/sizes.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { isZero } from '../../base/tar/byte-reader.ts';
import type { Entry } from '../../base/tar/entry.ts';
import type { Partition } from './partitions.ts';
import { writeContent } from './write-file.ts';

/** The temporary sparse copy of a disk. */
export interface Spool {
  readonly file: FileHandle;
  readonly sizeBytes: number;
  /** The numbers of the chunks that have data, because Node cannot ask a file for its holes. */
  readonly filled: ReadonlySet<number>;
}

const chunkBytes = mebibyte;

export async function fillSpool(file: FileHandle, disk: Entry): Promise<Spool> {
  const filled = new Set<number>();
  async function* recording(): AsyncGenerator<{ readonly at: number; readonly bytes: Buffer }> {
    for await (const piece of disk.content) {
      if (isZero(piece.bytes)) continue;
      const end = piece.at + piece.bytes.length;
      for (let chunk = Math.floor(piece.at / chunkBytes); chunk * chunkBytes < end; chunk += 1)
        filled.add(chunk);
      yield piece;
    }
  }
  await writeContent(file, { ...disk, content: recording() }).catch(explainFull);
  return { file, sizeBytes: disk.sizeBytes, filled };
}

/** Moves a partition to the start of the file, and drops the rest. `onChunk` may throw to stop it. */
export async function cropSpoolToPartition(
  { file, filled }: Spool,
  { start, sizeBytes }: Partition,
  onChunk: () => void,
): Promise<void> {
  const shift = start / chunkBytes;
  // A chunk changes if data moves into it or out of it.
  const changed = [...filled].flatMap((chunk) => [
    chunk,
    Math.floor(chunk - shift),
    Math.ceil(chunk - shift),
  ]);
  const buffer = Buffer.alloc(chunkBytes);
  // In ascending order, no chunk is overwritten before it has been read.
  for (const chunk of start === 0 ? [] : [...new Set(changed)].toSorted((a, b) => a - b)) {
    const at = chunk * chunkBytes;
    if (at < 0 || at >= sizeBytes) continue;
    onChunk();
    await file.read(buffer.fill(0), 0, chunkBytes, start + at);
    if (!filled.has(chunk) && isZero(buffer)) continue;
    for (let done = 0; done < chunkBytes;)
      done += (await file.write(buffer, done, chunkBytes - done, at + done).catch(explainFull)).bytesWritten;
  }
  await file.truncate(sizeBytes);
}

function explainFull(error: unknown): never {
  if (!['ENOSPC', 'EDQUOT', 'EFBIG'].includes(systemCodeOf(error) ?? '')) throw error;
  throw new Error('not enough space for a temporary copy of its disk; set TMPDIR to another directory');
}
