import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { alignTimer } from '../../base/align-timer.ts';
import type { Logger } from '../../base/logger.ts';
import { describeFreeSpace, evaluateDisk, type DiskMeasure, type DiskReport } from './disk-level.ts';
import type { DiskReserve } from './disk-reserve.ts';

export interface DiskGaugeOptions {
  readonly measure: () => Promise<DiskMeasure>;
  readonly reserve: Pick<DiskReserve, 'keep'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

// Poll often when space is short: a busy cluster writes about 20 MB/s, and other processes can write ten times that.
const nearLookMs = 250;
/** Slower intervals, for when the free space exceeds `factor` times what the database needs. */
const lookRules = [
  { factor: 120, everyMs: 30_000 },
  { factor: 40, everyMs: 10_000 },
  { factor: 8, everyMs: 2_000 },
] as const;

/** Monitors the free disk space of this member's database. */
export class DiskGauge {
  readonly #options: DiskGaugeOptions;
  readonly #listeners = new Set<() => void>();
  readonly #closing = new AbortController();
  // Starts as `ok`, so that no write is rejected before the first measurement.
  #report: DiskReport = { level: 'ok', freeBytes: 0, snapshotBytes: 0, reserveBytes: 0, neededBytes: 0 };
  #running: Promise<void> | undefined;
  #wake: (() => void) | undefined;
  #keeping: Promise<void> | undefined;
  #hasComplained = false;

  constructor(options: DiskGaugeOptions) {
    this.#options = options;
  }

  get report(): DiskReport {
    return this.#report;
  }

  /** Calls back when the level changed. */
  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => this.#listeners.delete(changed);
  }

  async start(): Promise<void> {
    await this.#look();
    this.#running = this.#run();
  }

  /** Measures now. Called when a write found the disk full, because the next poll may be too late. */
  lookNow(): void {
    this.#wake?.();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#wake?.();
    await this.#running;
    await this.#keeping;
  }

  async #run(): Promise<void> {
    for (;;) {
      await this.#pause();
      if (this.#closing.signal.aborted) return;
      await this.#look();
    }
  }

  async #pause(): Promise<void> {
    const { freeBytes, neededBytes } = this.#report;
    const rule = lookRules.find(({ factor }) => freeBytes > neededBytes * factor);
    const { promise, resolve } = Promise.withResolvers<undefined>();
    // The gauge may have been closed during the measurement.
    if (this.#closing.signal.aborted) return;
    const { clock } = this.#options;
    const cancel = clock.after(alignTimer(clock, rule?.everyMs ?? nearLookMs), () => resolve(undefined));
    this.#wake = () => resolve(undefined);
    await promise;
    cancel();
    this.#wake = undefined;
  }

  async #look(): Promise<void> {
    const { measure, reserve, logger } = this.#options;
    try {
      const before = this.#report.level;
      this.#report = evaluateDisk(await measure(), before);
      this.#hasComplained = false;
      if (this.#report.level !== before) this.#announce();
      // Not awaited, so that a slow disk does not delay the next measurement.
      this.#keeping ??= reserve.keep(this.#report).finally(() => (this.#keeping = undefined));
    } catch (error) {
      if (!this.#hasComplained) {
        logger.warn({ cause: describeError(error) }, "cannot check the database's disk");
      }
      this.#hasComplained = true;
    }
  }

  #announce(): void {
    const { logger } = this.#options;
    const { level } = this.#report;
    const fields = { level, disk: describeFreeSpace(this.#report) };
    if (level === 'ok') logger.info(fields, "the database's disk has free space again");
    else logger.warn(fields, "the database's disk is nearly full");
    for (const changed of [...this.#listeners]) changed();
  }
}
