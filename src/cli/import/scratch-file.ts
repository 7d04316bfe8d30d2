import { statfs, type FileHandle } from 'node:fs/promises';
import { openNamelessFile, readRange, type Range } from '../../base/nameless-file.ts';

/** Avoids /tmp, which is a tmpfs on many systems. */
export function findScratchDirectory(): string {
  return process.env['TMPDIR'] || '/var/tmp';
}

const keptFreeBytes = 256 * 1024 ** 2;
const recheckBytes = 64 * 1024 ** 2;

export function openScratchFile(): Promise<FileHandle> {
  const scratchDirectory = findScratchDirectory();
  return openNamelessFile(scratchDirectory).catch((cause: unknown) => {
    throw new Error(`creating a temporary file in ${scratchDirectory}; set TMPDIR to use another directory`, {
      cause,
    });
  });
}

/** Returns the usable space, or throws if there is none. An archive can expand enormously, and must not fill this host's disk. */
export async function requireSpace(): Promise<number> {
  const scratchDirectory = findScratchDirectory();
  const { bavail, bsize } = await statfs(scratchDirectory);
  const spaceBytes = bavail * bsize - keptFreeBytes;
  if (spaceBytes > 0) return spaceBytes;
  throw new Error(`not enough space in ${scratchDirectory}; set TMPDIR to use another directory`);
}

/** A temporary file that holds the upload until the whole archive has been validated. */
export interface Spool extends AsyncDisposable {
  append(bytes: Buffer): Promise<Range>;
  read(ranges: readonly Range[]): AsyncGenerator<Buffer>;
}

export async function openSpool(): Promise<Spool> {
  const file = await openScratchFile();
  let end = 0;
  let checkedEnd = 0;
  return {
    async append(bytes) {
      if (end >= checkedEnd) checkedEnd = end + Math.min(await requireSpace(), recheckBytes);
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

/** Appends the bytes unchanged. Nothing else may be appended meanwhile. */
export async function spoolAll(spool: Spool, chunks: AsyncIterable<Buffer>): Promise<Range> {
  const { start } = await spool.append(Buffer.alloc(0));
  let end = start;
  for await (const chunk of chunks) ({ end } = await spool.append(chunk));
  return { start, end };
}
