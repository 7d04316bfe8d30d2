import { constants, open, statfs, type FileHandle } from 'node:fs/promises';

/** Not /tmp, which is memory on many systems. */
export function findScratchDirectory(): string {
  return process.env['TMPDIR'] || '/var/tmp';
}

const keptFreeBytes = 256 * 1024 ** 2;
const chunkBytes = 1024 ** 2;
/** O_TMPFILE, for which Node has no name. */
const withoutName = 0o20_000_000 | constants.O_DIRECTORY;

/** It never has a name, so nothing is left of it however this program ends. */
export function openScratchFile(): Promise<FileHandle> {
  const scratchDirectory = findScratchDirectory();
  return open(scratchDirectory, withoutName | constants.O_RDWR, 0o600).catch((cause: unknown) => {
    throw new Error(`creating a temporary file in ${scratchDirectory}; set TMPDIR to use another directory`, {
      cause,
    });
  });
}

/** An archive may hold far more than it seems to, and must not fill this host. */
export async function requireSpace(): Promise<number> {
  const scratchDirectory = findScratchDirectory();
  const { bavail, bsize } = await statfs(scratchDirectory);
  const spaceBytes = bavail * bsize - keptFreeBytes;
  if (spaceBytes > 0) return spaceBytes;
  throw new Error(`not enough space in ${scratchDirectory}; set TMPDIR to use another directory`);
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

/** A temporary file that holds the upload until the whole archive has been validated. */
export interface Spool extends AsyncDisposable {
  append(bytes: Buffer): Promise<Range>;
  read(ranges: readonly Range[]): AsyncGenerator<Buffer>;
}

export async function openSpool(): Promise<Spool> {
  const file = await openScratchFile();
  let [end, checkedEnd] = [0, 0];
  return {
    async append(bytes) {
      if (end >= checkedEnd) checkedEnd = end + Math.min(await requireSpace(), 64 * chunkBytes);
      await file.appendFile(bytes);
      end += bytes.length;
      return { start: end - bytes.length, end };
    },
    async *read(ranges) {
      for (const range of ranges) yield* readRange(file, range);
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
}

/** Keeps bytes as they are. Nothing else may be appended meanwhile. */
export async function spoolAll(spool: Spool, chunks: AsyncIterable<Buffer>): Promise<Range> {
  const { start } = await spool.append(Buffer.alloc(0));
  let end = start;
  for await (const chunk of chunks) ({ end } = await spool.append(chunk));
  return { start, end };
}
