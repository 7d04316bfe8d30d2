import { type FileHandle, open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { ignoreCodes } from '../../base/system-code-of.ts';
import { listGenerations, type LineFileOptions } from './line-file.ts';

export interface LinePage {
  readonly lines: readonly string[];
  /** The cursor of each line. */
  readonly starts: readonly string[];
  readonly cursor: string | undefined;
  readonly hasMore: boolean;
  /** The number of skipped fragments without a newline. */
  readonly tornCount: number;
  readonly hasGap: boolean;
}

interface Generation {
  /** Survives a rename of the file. The inode number alone is not enough, because it is reused after a deletion. */
  readonly id: string;
  readonly file: FileHandle;
  readonly changedMs: number;
}

// The read window is longer than any written line. It also bounds the memory of a request.
const windowBytes = 1024 * 1024;
// A log file is identified by this many leading bytes: fewer than any line has, but enough to include the first line's random
// audit ID.
const headBytes = 128;
// A margin for comparing file modification times, which are coarser than the clock.
const slackMs = 2_000;

/**
 * Returns the complete lines in one window from `cursor`. Without a cursor, starts at the oldest file written since
 * `sinceMs`.
 */
export async function readLines(
  options: LineFileOptions,
  { cursor, sinceMs }: { readonly cursor: string | undefined; readonly sinceMs: number },
): Promise<LinePage> {
  await using opened = new AsyncDisposableStack();
  const files = await openGenerations(options, opened);
  const { id, offset } = parseCursor(cursor);
  const known = files.findIndex((one) => one.id === id);
  const isWanted = ({ changedMs }: Generation, at: number): boolean =>
    changedMs + slackMs >= sinceMs || at === files.length - 1;
  const index = known < 0 ? files.findIndex(isWanted) : known;
  const current = files[index];
  const next = files[index + 1];
  if (current === undefined)
    return { lines: [], starts: [], cursor, hasMore: false, tornCount: 0, hasGap: false };
  const start = known < 0 ? 0 : offset;
  const bytes = await readAt(current.file, start, windowBytes);
  const whole = bytes.lastIndexOf('\n') + 1;
  const isFull = bytes.length === windowBytes;
  const isOver = !isFull && next !== undefined;
  // The end of the newest file may be a line that is being written.
  const isTorn = isFull ? whole === 0 : isOver && whole < bytes.length;
  const lines: string[] = [];
  const starts: string[] = [];
  for (let from = 0, to = 0; from < whole; from = to + 1) {
    to = bytes.indexOf('\n', from);
    if (to === from) continue;
    lines.push(bytes.toString('utf8', from, to));
    starts.push(`${current.id}.${start + from}`);
  }
  return {
    lines,
    starts,
    cursor: isOver ? `${next.id}.0` : `${current.id}.${start + (isTorn ? bytes.length : whole)}`,
    hasMore: isFull || isOver,
    tornCount: Number(isTorn),
    hasGap: cursor !== undefined && known < 0,
  };
}

function parseCursor(cursor = ''): { readonly id: string | undefined; readonly offset: number } {
  const [, id, offset] = /^([\w-]+)\.(\d{1,15})$/.exec(cursor) ?? [];
  return { id, offset: Number(offset) };
}

/**
 * Returns the files oldest first. They are opened newest first, the direction of rotation, so a concurrent rotation hides
 * none.
 */
async function openGenerations(
  options: LineFileOptions,
  opened: AsyncDisposableStack,
): Promise<readonly Generation[]> {
  const found = new Map<string, Generation>();
  for (const path of listGenerations(options)) {
    const file = await open(path).catch(ignoreCodes('ENOENT'));
    if (file === undefined) continue;
    opened.use(file);
    const { ino, mtimeMs } = await file.stat();
    const head = await readAt(file, 0, headBytes);
    const id = `${ino.toString(36)}-${crc32(head).toString(36)}`;
    if (head.length === headBytes) found.set(id, { id, file, changedMs: mtimeMs });
  }
  return [...found.values()].toReversed();
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}
