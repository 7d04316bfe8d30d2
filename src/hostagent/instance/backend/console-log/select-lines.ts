import type { LogOptions } from '../../driver.ts';
import type { LogTimeMark } from './marks.ts';

/** The tail of a console log, from `offset` up to the last mark. A mark records the log's size at a point in time. */
export interface LogExcerpt {
  readonly offset: number;
  readonly bytes: Buffer;
  readonly marks: readonly LogTimeMark[];
}

/** Consecutive log lines that have the same timestamp. */
export interface TimedBytes {
  readonly atMs: number;
  readonly bytes: Buffer;
}

const newline = 0x0a;
const sliceBytes = 16_384;

/** A line has the time of its last byte, so that output after an old prompt counts as new. */
export function selectLines(
  { offset, bytes, marks }: LogExcerpt,
  { lineCount, sinceMs = -Infinity }: Pick<LogOptions, 'lineCount' | 'sinceMs'>,
): TimedBytes[] {
  const selected: TimedBytes[] = [];
  let start = lineCount === undefined ? 0 : findLastLines(bytes, lineCount);
  for (const { sizeBytes, atMs } of marks) {
    const covered = bytes.subarray(start, Math.max(start, sizeBytes - offset));
    const length = sizeBytes - offset >= bytes.length ? covered.length : covered.lastIndexOf(newline) + 1;
    if (length > 0 && atMs >= sinceMs) selected.push({ atMs, bytes: covered.subarray(0, length) });
    start += length;
  }
  return selected;
}

/** Returns the offset of the last `count` lines. An unfinished line counts as one. */
function findLastLines(bytes: Buffer, count: number): number {
  let start = bytes.length;
  for (let left = count; left > 0 && start > 0; left--)
    start = bytes.subarray(0, start - 1).lastIndexOf(newline) + 1;
  return start;
}

/** Prefixes each line with its time, in slices, because a log of empty lines grows 26-fold. */
export async function* stampLines(parts: AsyncIterable<TimedBytes>): AsyncGenerator<Buffer> {
  let isAtStart = true;
  for await (const { atMs, bytes } of parts) {
    const stamp = `${new Date(atMs).toISOString()} `;
    for (let start = 0; start < bytes.length; start += sliceBytes) {
      // latin1 preserves every byte, including half a character at the end of a slice.
      const text = bytes.toString('latin1', start, start + sliceBytes);
      yield Buffer.from((isAtStart ? stamp : '') + text.replaceAll(/\n(?!$)/g, `\n${stamp}`), 'latin1');
      isAtStart = text.endsWith('\n');
    }
  }
}
