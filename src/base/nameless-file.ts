import { constants, open, type FileHandle } from 'node:fs/promises';

const chunkBytes = 1024 ** 2;
/** O_TMPFILE, for which Node has no constant. */
const withoutName = 0o20_000_000 | constants.O_DIRECTORY;

/** The file never has a name, so nothing is left of it however the process ends. */
export function openNamelessFile(directory: string): Promise<FileHandle> {
  return open(directory, withoutName | constants.O_RDWR, 0o600);
}

export interface Range {
  readonly start: number;
  readonly end: number;
}

export async function* readRange(file: FileHandle, { start, end }: Range): AsyncGenerator<Buffer> {
  for (let at = start; at < end;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(Math.min(chunkBytes, end - at)), {
      position: at,
    });
    if (bytesRead === 0) return;
    yield buffer.subarray(0, bytesRead);
    at += bytesRead;
  }
}
