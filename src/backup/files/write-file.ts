import { open, type FileHandle } from 'node:fs/promises';
import { isZero } from '../../base/tar/byte-reader.ts';
import type { Entry } from '../../base/tar/entry.ts';

const zeros = Buffer.alloc(1024 ** 2);

/**
 * Creates a sparse file. Fails if the path exists, even as a symlink. The setuid and setgid bits are dropped, because
 * under root they would give root privileges to the file's author.
 */
export async function writeFile(path: Buffer | string, entry: Entry): Promise<void> {
  await using file = await open(path, 'wx', entry.mode & 0o777);
  await writeContent(file, entry);
  await file.utimes(readTime(entry), readTime(entry));
}

/** Writes the content into an empty file. Zeros become holes. */
export async function writeContent(file: FileHandle, entry: Entry): Promise<void> {
  for await (const { at, bytes } of entry.content) {
    if (isZero(bytes)) continue;
    for (let done = 0; done < bytes.length;)
      done += (await file.write(bytes, done, bytes.length - done, at + done)).bytesWritten;
  }
  await file.truncate(entry.sizeBytes);
}

/** The content with its holes filled, for a pipe or a device. */
export async function* readWithHolesFilled({ content, sizeBytes }: Entry): AsyncGenerator<Buffer> {
  let end = 0;
  function* fill(until: number): Generator<Buffer> {
    for (; end < until; end += zeros.length) yield zeros.subarray(0, Math.min(zeros.length, until - end));
  }
  for await (const { at, bytes } of content) {
    yield* fill(at);
    yield bytes;
    end = at + bytes.length;
  }
  yield* fill(sizeBytes);
}

export function readTime({ mtime }: Pick<Entry, 'mtime'>): Date {
  const time = new Date(Number(mtime) * 1_000);
  return Number.isNaN(time.getTime()) ? new Date(0) : time;
}
