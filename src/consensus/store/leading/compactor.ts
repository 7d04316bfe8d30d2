import type { Clock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { alignTimer } from '../../../base/align-timer.ts';
import type { Logger } from '../../../base/logger.ts';
import { retainedBytesOf, type RevisionHistory } from '../state/history.ts';
import type { LogTable } from './log-table.ts';
import type { Sequencer } from './sequencer.ts';
import { CompactionSweep } from './sweep.ts';
import type { StoreState } from '../state/store-state.ts';

export interface CompactionLimits {
  /** The time between two compaction checks. */
  readonly intervalMs: number;
  /** History younger than this is kept, unless there is too much of it. */
  readonly ageMs: number;
  /** At least this many revisions are kept, unless they hold more than `maxBytes`. */
  readonly minRevisions: number;
  /** History beyond this many revisions, or beyond `maxBytes` of old values, is compacted at any age. */
  readonly maxRevisions: number;
  readonly maxBytes: number;
  /** A sweep starts at this many superseded rows or bytes. Fewer are removed after `ageMs`. */
  readonly sweepRows: number;
  readonly sweepBytes: number;
}

export const defaultCompactionLimits: CompactionLimits = {
  intervalMs: 2_000,
  ageMs: 5 * 60_000,
  minRevisions: 1_000,
  // Every member keeps the history in memory: about 8 kB per revision, including the objects that the API decoded.
  maxRevisions: 10_000,
  maxBytes: 32 * 1024 * 1024,
  // Large enough for a sweep to delete long runs of rows at once. Until the sweep, dqlite keeps the superseded rows in memory
  // on every member with a replica.
  sweepRows: 4_096,
  sweepBytes: 8 * 1024 * 1024,
};

// The revisions kept even above `maxBytes`, as with 1 MB objects. Enough to look up a write whose response was just lost.
const heavyRevisions = 32;

export interface CompactorOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: CompactionLimits;
  readonly state: StoreState;
  readonly log: LogTable;
  readonly sequencer: Sequencer;
  readonly onCompacted: (floor: number) => void;
}

/** Runs on the leading member for as long as its term lasts. */
export async function runCompactor(options: CompactorOptions, signal: AbortSignal): Promise<void> {
  const { clock, state, limits, logger } = options;
  const superseded = new SupersededRowCounter(limits);
  for (;;) {
    try {
      await clock.sleep(alignTimer(clock, limits.intervalMs), signal);
      const target = planCompactionFloor(state.history, state.revision, clock.monotonicMs(), limits);
      if (target > state.compactedRevision) {
        superseded.count(state.history, target, clock.monotonicMs());
        await moveFloor(target, options);
      }
      if (!superseded.isDue(clock.monotonicMs())) continue;
      const counted = superseded.read();
      await sweep(options, signal);
      superseded.forget(counted, clock.monotonicMs());
    } catch (error) {
      // The sequencer reports a lost term itself, and the next leader continues from the same floor.
      if (!signal.aborted) logger.debug({ cause: describeError(error) }, 'compaction stopped');
      return;
    }
  }
}

async function moveFloor(target: number, options: CompactorOptions): Promise<void> {
  const { state, log, sequencer, onCompacted } = options;
  await sequencer.runBetweenBatches(() => log.moveFloor(target));
  state.compact(target);
  onCompacted(target);
}

async function sweep({ log, state, sequencer }: CompactorOptions, signal: AbortSignal): Promise<void> {
  const sweeping = new CompactionSweep(log, state);
  do await sequencer.runBetweenBatches(() => sweeping.step());
  while (sweeping.hasMore && !signal.aborted);
}

interface Amount {
  readonly rows: number;
  readonly bytes: number;
}

/** Counts the log rows that no revision needs any more. A new leader starts without a count, so it always sweeps once. */
export class SupersededRowCounter {
  readonly #limits: CompactionLimits;
  #rows = 0;
  #bytes = 0;
  #sinceMs: number | undefined;
  #isKnown = false;

  constructor(limits: CompactionLimits) {
    this.#limits = limits;
  }

  /** Adds the rows superseded between the floor and `target`. Deletion rows in that range count as superseded too. */
  count(history: RevisionHistory, target: number, nowMs: number): void {
    for (const record of history.after(history.floor)) {
      if (record.revision > target) break;
      for (const { entry, previous } of record.changes) {
        this.#rows += (previous === undefined ? 0 : 1) + (entry === undefined ? 1 : 0);
      }
      this.#bytes += retainedBytesOf(record);
    }
    if (this.#rows > 0) this.#sinceMs ??= nowMs;
  }

  isDue(nowMs: number): boolean {
    const { sweepRows, sweepBytes, ageMs } = this.#limits;
    const isOld = this.#sinceMs !== undefined && nowMs - this.#sinceMs >= ageMs;
    return !this.#isKnown || isOld || this.#rows >= sweepRows || this.#bytes >= sweepBytes;
  }

  read(): Amount {
    return { rows: this.#rows, bytes: this.#bytes };
  }

  /** Subtracts the amount that was counted when the finished sweep began. */
  forget({ rows, bytes }: Amount, nowMs: number): void {
    this.#rows -= rows;
    this.#bytes -= bytes;
    this.#sinceMs = this.#rows > 0 ? nowMs : undefined;
    this.#isKnown = true;
  }
}

/** Returns the highest compaction floor that the limits allow, which is the current floor if nothing can be dropped. */
export function planCompactionFloor(
  history: RevisionHistory,
  revision: number,
  nowMs: number,
  limits: CompactionLimits,
): number {
  let floor = history.floor;
  let bytes = history.bytes;
  for (const record of history.after(history.floor)) {
    const isOld = nowMs - record.seenMs >= limits.ageMs;
    const isHeavy = bytes > limits.maxBytes;
    const isTooMuch = revision - floor > limits.maxRevisions || isHeavy;
    const least = isHeavy ? Math.min(heavyRevisions, limits.minRevisions) : limits.minRevisions;
    // Always keep the newest row, because the next term reads the last revision from it.
    if (record.revision > revision - Math.max(1, least) || !(isOld || isTooMuch)) break;
    floor = record.revision;
    bytes -= retainedBytesOf(record);
  }
  return floor;
}
