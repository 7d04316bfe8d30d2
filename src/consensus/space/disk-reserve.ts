import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { type DiskReport, recovery, segmentBytes, segmentsBytes } from './disk-level.ts';

export interface DiskReserveOptions {
  /** Grows the reserve to this total size. */
  readonly grow: (bytes: number) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

// A file system that cannot do it will not learn to; a disk that was full for a moment may have room.
const retryMs = 60_000;

/**
 * Room for deletions, set aside while there is plenty. The helper gives it up within the very call that finds the
 * disk full; here it is only filled up again.
 */
export class DiskReserve {
  readonly #options: DiskReserveOptions;
  #failedMs = -Infinity;
  #hasFailed = false;

  constructor(options: DiskReserveOptions) {
    this.#options = options;
  }

  async keep(report: DiskReport): Promise<void> {
    const { grow, clock, logger } = this.#options;
    const bytes = planReserve(report);
    if (bytes <= report.reserveBytes || clock.monotonicMs() - this.#failedMs < retryMs) return;
    try {
      await grow(bytes);
      this.#hasFailed = false;
      logger.info({ bytes }, 'reserved space for deletions on a full disk');
    } catch (error) {
      if (!this.#hasFailed) logger.warn({ cause: describeError(error) }, 'cannot reserve space');
      this.#hasFailed = true;
      this.#failedMs = clock.monotonicMs();
    }
  }
}

/**
 * How much should be set aside: what the log sets aside before it writes, and one snapshot, after which it can drop
 * what is old. Only from what is left over, or the reserve itself would make the disk `low`.
 */
export function planReserve(report: DiskReport): number {
  const { level, freeBytes, neededBytes, snapshotBytes, reserveBytes } = report;
  // In whole segments: a database that grows is not a reason to do it again each time.
  const inSegments = (bytes: number): number => Math.floor(bytes / segmentBytes) * segmentBytes;
  const wantedBytes = inSegments(segmentsBytes + snapshotBytes) + segmentBytes;
  const spareBytes = freeBytes - neededBytes * recovery;
  if (level !== 'ok' || wantedBytes <= reserveBytes || spareBytes < 0) return reserveBytes;
  const possibleBytes = reserveBytes + inSegments(spareBytes);
  return Math.min(wantedBytes, possibleBytes);
}
