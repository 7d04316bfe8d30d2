// Muster's own archives, which hold only regular files with short names.
import {
  formatTarEntry,
  formatTarHeader,
  paddedBytes,
  readTarHeader,
  tarBlockBytes,
  tarEnd,
  tarPadding,
} from './header.ts';
import { cleanName } from './read-entries.ts';

/** An archive of text files, by their names. */
export function packTexts(files: Iterable<readonly [string, string]>, modifiedMs: number): Buffer {
  const entries = Array.from(files, ([name, text]) =>
    formatTarEntry({ name: Buffer.from(name).toString('latin1') }, Buffer.from(text), modifiedMs),
  );
  return Buffer.concat([...entries, tarEnd]);
}

/** One entry, whose content must have exactly the announced size. */
export async function* streamFile(
  file: { readonly name: string; readonly sizeBytes: number },
  content: AsyncIterable<Buffer>,
  modifiedMs: number,
): AsyncGenerator<Buffer> {
  yield formatTarHeader(file, modifiedMs);
  let leftBytes = file.sizeBytes;
  for await (const chunk of content) {
    leftBytes -= chunk.length;
    if (leftBytes < 0) break;
    yield chunk;
  }
  if (leftBytes !== 0) throw new Error(`${file.name} changed while it was read`);
  yield tarPadding(file.sizeBytes);
}

/** Returns where each file's content is, and reads only the headers. Throws if the archive is damaged or truncated. */
export function locateFiles(
  archiveBytes: number,
  readBlock: (at: number) => Buffer,
): ReadonlyMap<string, { readonly start: number; readonly end: number }> {
  const files = new Map<string, { readonly start: number; readonly end: number }>();
  for (let at = 0; ;) {
    const start = at + tarBlockBytes;
    if (start > archiveBytes) throw new Error(`it is truncated after ${archiveBytes} bytes`);
    const entry = readTarHeader(readBlock(at));
    if (entry === undefined) return files;
    const end = start + entry.sizeBytes;
    if (end > archiveBytes)
      throw new Error(`it is truncated after ${archiveBytes} bytes, in the middle of ${entry.name}`);
    // An archive that was repacked with "tar -C DIR ." has "./" before each name.
    files.set(cleanName(entry.name), { start, end });
    at = start + paddedBytes(entry.sizeBytes);
  }
}

/** The files of an archive in memory. */
export function parseTar(archive: Buffer): ReadonlyMap<string, Buffer> {
  const files = locateFiles(archive.length, (at) => archive.subarray(at, at + tarBlockBytes));
  return new Map(Array.from(files, ([name, { start, end }]) => [name, archive.subarray(start, end)]));
}
