import { appendFile, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';

export interface LineFileOptions {
  readonly path: string;
  /** A larger file is rotated to `path.1`, and that to `path.2`. */
  readonly maxBytes: number;
  /** The number of rotated files to keep. */
  readonly maxBackups: number;
}

export interface LineFile {
  /** Never blocks or throws, so that a log failure does not fail the request. */
  write(line: string): void;
  /** Resolves when all earlier writes have reached the file or failed. */
  flush(): Promise<void>;
}

export interface LineFileDeps {
  readonly logger: Logger;
  readonly dropped: (lines: number) => void;
  /** Work on the files that must end before the first line is appended. It must not fail. */
  readonly prepared?: Promise<void>;
}

const maxWaitingBytes = 4 * 1024 * 1024;
// How long lines are batched. Each append takes four thread pool calls, so at 100 requests per second, one append per line
// costs the main thread 2 % of a core. A killed process loses the lines of this interval.
const gatherMs = 50;

/** Appends lines in batches, one batch at a time. Lines that a slow or full disk cannot take are counted and dropped. */
export function createLineFile(options: LineFileOptions, deps: LineFileDeps): LineFile {
  const { logger, dropped, prepared } = deps;
  const state = { waiting: [] as string[], waitingBytes: 0, isBroken: false, mayBeTorn: true };
  let work: Promise<void> | undefined;

  const drop = (count: number, reason: string): void => {
    dropped(count);
    if (state.isBroken) return;
    state.isBroken = true;
    logger.error({ path: options.path, lines: count, reason }, 'audit log entries were lost');
  };

  const drain = async (): Promise<void> => {
    await prepared;
    while (state.waiting.length > 0) {
      await delay(gatherMs);
      const lines = state.waiting;
      state.waiting = [];
      state.waitingBytes = 0;
      try {
        // End a partial line, left by a killed process or a full disk, so that it does not corrupt the next one.
        const lead = state.mayBeTorn && (await isTorn(options.path)) ? '\n' : '';
        state.mayBeTorn = true;
        await append(options, lead + lines.join(''));
        state.mayBeTorn = false;
        if (state.isBroken) logger.info({ path: options.path }, 'the audit log is writable again');
        state.isBroken = false;
      } catch (error) {
        drop(lines.length, describeError(error));
      }
    }
    work = undefined;
  };

  return {
    write(line) {
      if (state.waitingBytes + line.length > maxWaitingBytes) {
        drop(1, 'the disk is too slow');
        return;
      }
      state.waiting.push(`${line}\n`);
      state.waitingBytes += line.length + 1;
      work ??= drain();
    },
    flush: () => work ?? prepared ?? Promise.resolve(),
  };
}

/** Returns the paths that the log's files may have, newest first. */
export function listGenerations({ path, maxBackups }: LineFileOptions): readonly string[] {
  return [path, ...Array.from({ length: maxBackups }, (_, index) => `${path}.${index + 1}`)];
}

async function append(options: LineFileOptions, text: string): Promise<void> {
  const { path, maxBytes } = options;
  const size = await sizeOf(path);
  if (size === undefined) await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  else if (size + text.length > maxBytes) await rotate(options);
  await appendFile(path, text, { mode: 0o600 });
}

async function isTorn(path: string): Promise<boolean> {
  const size = (await sizeOf(path)) ?? 0;
  if (size === 0) return false;
  await using file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1);
  return buffer.toString() !== '\n';
}

async function sizeOf(path: string): Promise<number | undefined> {
  try {
    return (await stat(path)).size;
  } catch {
    return undefined; // The first append creates the file, and reports any other error.
  }
}

async function rotate({ path, maxBackups }: LineFileOptions): Promise<void> {
  await rm(`${path}.${maxBackups}`, { force: true });
  for (let index = maxBackups - 1; index >= 0; index -= 1) {
    const from = index === 0 ? path : `${path}.${index}`;
    if ((await sizeOf(from)) !== undefined) await rename(from, `${path}.${index + 1}`);
  }
}
