import type { Clock } from '../../base/clock.ts';
import { formatAge } from './human-age.ts';
import { humanizeBytes } from './quantity.ts';
import type { ProgressAmount } from '../byte-progress.ts';

export interface ByteProgress {
  readonly doneBytes: number;
  readonly totalBytes?: number | undefined;
  /** Less may be needed, because only differences are sent, or the data is compressed. */
  readonly isUpperBound?: boolean;
}

/** A rate over a shorter time would mostly measure buffers. */
const shortestMs = 2_000;

/** Returns a function that gives the progress of one piece of work, in words and in numbers. */
export function createProgressMeter(
  clock: Pick<Clock, 'monotonicMs'>,
  verb: string,
): (bytes: ByteProgress) => readonly [text: string, amount: ProgressAmount] {
  const describe = createDescriber(clock, verb);
  return (bytes) => {
    const { doneBytes: done, totalBytes: total = 0, isUpperBound = false } = bytes;
    return [describe(bytes), total === 0 || done > total || isUpperBound ? { done } : { done, total }];
  };
}

/** Its texts are like `1.0GiB of 4.0GiB read (25 %), about 3m left`. */
function createDescriber(clock: Pick<Clock, 'monotonicMs'>, verb: string): (bytes: ByteProgress) => string {
  let first: { readonly atMs: number; readonly bytes: number } | undefined;
  return ({ doneBytes, totalBytes = 0, isUpperBound = false }) => {
    const nowMs = clock.monotonicMs();
    if (first === undefined || doneBytes <= first.bytes) first = { atMs: nowMs, bytes: doneBytes };
    const done = humanizeBytes(doneBytes);
    // An estimate that has been exceeded says nothing.
    if (totalBytes === 0 || doneBytes > totalBytes) return `${done} ${verb}`;
    const share = isUpperBound
      ? `${done} of at most ${humanizeBytes(totalBytes)} ${verb}`
      : `${done} of ${humanizeBytes(totalBytes)} ${verb} (${Math.floor((100 * doneBytes) / totalBytes)} %)`;
    const elapsedMs = nowMs - first.atMs;
    // While only differences are sent, the rate says nothing about the rest.
    const isSparse = isUpperBound && doneBytes < Math.min(totalBytes / 10, 64 * 1024 ** 2);
    if (elapsedMs < shortestMs || isSparse) return share;
    const seconds = Math.ceil((elapsedMs * (totalBytes - doneBytes)) / (doneBytes - first.bytes) / 1_000);
    return `${share}, ${isUpperBound ? 'up to' : 'about'} ${formatAge(seconds)} left`;
  };
}

/** Passes the chunks on, and reports their progress every few seconds. */
export async function* withProgressReports<T extends Uint8Array>(
  clock: Pick<Clock, 'monotonicMs'>,
  chunks: AsyncIterable<T>,
  { verb, totalBytes }: { readonly verb: string; readonly totalBytes: number },
  report: (progress: string, amount: ProgressAmount) => unknown,
): AsyncGenerator<T> {
  const describe = createProgressMeter(clock, verb);
  let doneBytes = 0;
  let reportedMs = clock.monotonicMs();
  describe({ doneBytes });
  for await (const chunk of chunks) {
    doneBytes += chunk.length;
    yield chunk;
    if (clock.monotonicMs() - reportedMs < shortestMs) continue;
    await report(...describe({ doneBytes, totalBytes }));
    reportedMs = clock.monotonicMs();
  }
}
