import { watch } from 'node:fs';
import { appendFile, type FileHandle, open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Clock } from '../../../../base/clock.ts';
import { mebibyte } from '../../../../base/sizes.ts';
import { systemCodeOf } from '../../../../base/system-code-of.ts';
import { KeyedMutex } from '../../../../base/keyed-mutex.ts';
import { formatMarks, type LogTimeMark, maxMarks, parseMarks, downsampleTimeMarks } from './marks.ts';
import type { LogExcerpt } from './select-lines.ts';

export const markIntervalMs = 250;

const logFile = 'console.log';
const timesFile = 'console.times';
const checksumBytes = 1024;
/** A log has at most 1 MiB, unless raw LXC settings change that. */
const maxReadBytes = 16 * mebibyte;

/** The timestamps of a log since it was last truncated. A truncation replaces this object. */
interface Generation {
  marks: LogTimeMark[];
}

export interface LogPosition {
  readonly generation: Generation;
  readonly offset: number;
}

/**
 * The console logs of one driver. liblxc and muster-vm write them without times, so this class records each log's size
 * and modification time in a second file as the log grows. A line that it did not see arrive gets a later time, never
 * an earlier one.
 */
export class ConsoleLogs {
  readonly #directory: string;
  readonly #clock: Clock;
  readonly #generations = new Map<string, Generation>();
  /** Holds a function for each tracked log that stops its tracking. */
  readonly #tracked = new Map<string, () => void>();
  readonly #turns = new KeyedMutex();

  constructor({ directory, clock }: { readonly directory: string; readonly clock: Clock }) {
    this.#directory = directory;
    this.#clock = clock;
  }

  /** Records times from now on. If the log cannot be watched, the next call tries again. */
  track(name: string): void {
    if (this.#tracked.has(name)) return;
    try {
      // The watch pauses after each event, so that a flooded console costs little.
      const watcher = watch(join(this.#directory, name, logFile), { persistent: false }, () => {
        watcher.close();
        const cancel = this.#clock.after(markIntervalMs, () => {
          this.#tracked.delete(name);
          this.track(name);
        });
        this.#tracked.set(name, cancel);
      });
      watcher.on('error', () => this.#untrack(name));
      this.#tracked.set(name, () => watcher.close());
    } catch {
      return;
    }
    this.#withLog(name, () => Promise.resolve()).catch(() => undefined);
  }

  /** Runs `work`, which deletes the instance's directory, while this class writes nothing to it. */
  remove(name: string, work: () => Promise<void>): Promise<void> {
    return this.#turns.run(name, async () => {
      await work();
      this.#untrack(name);
      this.#generations.delete(name);
    });
  }

  /** Reads from `position`, or from the start if the log was truncated since. Returns undefined if there is no log. */
  read(name: string, position?: LogPosition): Promise<(LogExcerpt & { next: LogPosition }) | undefined> {
    return this.#withLog(name, async (log, generation) => {
      const end = generation.marks.at(-1)?.sizeBytes ?? 0;
      const offset = Math.max(position?.generation === generation ? position.offset : 0, end - maxReadBytes);
      const marks = generation.marks.filter(({ sizeBytes }) => sizeBytes > offset);
      return { offset, marks, bytes: await readRange(log, offset, end), next: { generation, offset: end } };
    });
  }

  #untrack(name: string): void {
    this.#tracked.get(name)?.();
    this.#tracked.delete(name);
  }

  #withLog<T>(
    name: string,
    use: (log: FileHandle, generation: Generation) => Promise<T>,
  ): Promise<T | undefined> {
    return this.#turns.run(name, async () => {
      await using log = await open(join(this.#directory, name, logFile)).catch((error: unknown) => {
        if (systemCodeOf(error) !== 'ENOENT') throw error;
        return undefined;
      });
      if (log === undefined) return undefined;
      const generation = await markEnd(
        log,
        join(this.#directory, name, timesFile),
        this.#generations.get(name),
      );
      this.#generations.set(name, generation);
      return await use(log, generation);
    });
  }
}

/** Adds a mark for the end of the log, if it has grown. */
async function markEnd(log: FileHandle, path: string, cached: Generation | undefined): Promise<Generation> {
  const known = cached ?? { marks: parseMarks(await readFile(path, 'latin1').catch(() => '')) };
  const { size, mtimeMs } = await log.stat();
  const last = known.marks.at(-1);
  const isIntact = last === undefined || (await isStillValid(log, size, last));
  if (isIntact && size === (last?.sizeBytes ?? 0)) return known;

  const generation = isIntact ? known : { marks: [] };
  const mark = { sizeBytes: size, atMs: Math.ceil(mtimeMs), checksum: await checksumAt(log, size) };
  const isFull = generation.marks.length >= maxMarks;
  if (isFull) generation.marks = downsampleTimeMarks(generation.marks);
  if (size > 0) generation.marks.push(mark);
  const written =
    isIntact && !isFull
      ? appendFile(path, formatMarks([mark]), { mode: 0o600 })
      : writeFile(path, formatMarks(generation.marks), { mode: 0o600 });
  // The log must stay readable on a full disk. The marks are still in memory.
  await written.catch(() => undefined);
  return generation;
}

async function isStillValid(log: FileHandle, sizeBytes: number, mark: LogTimeMark): Promise<boolean> {
  return mark.sizeBytes <= sizeBytes && (await checksumAt(log, mark.sizeBytes)) === mark.checksum;
}

async function checksumAt(log: FileHandle, end: number): Promise<number> {
  return crc32(await readRange(log, Math.max(0, end - checksumBytes), end));
}

async function readRange(log: FileHandle, start: number, end: number): Promise<Buffer> {
  const { buffer, bytesRead } = await log.read(Buffer.alloc(end - start), 0, end - start, start);
  return buffer.subarray(0, bytesRead);
}
