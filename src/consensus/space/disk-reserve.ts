import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { type DiskReport, hysteresisFactor, segmentBytes, preallocatedSegmentsBytes } from './disk-level.ts';

export interface DiskReserveOptions {
  /** Grows the reserve to this total size. */
  readonly grow: (bytes: number) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

// Retry slowly: a file system that cannot preallocate never will, but a full disk may have space again later.
const retryMs = 60_000;

/**
 * Reserves space for deletions while the disk has plenty. The helper releases it within the very write that finds the disk
 * full. This class only refills it.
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
 * Returns the size to reserve: the log's preallocated segments plus one snapshot, after which old segments can be dropped.
 * Uses only surplus space, or the reserve itself would make the disk `low`.
 */
export function planReserve(report: DiskReport): number {
  const { level, freeBytes, neededBytes, snapshotBytes, reserveBytes } = report;
  // Round to whole segments, so that the reserve is not resized every time the database grows.
  const inSegments = (bytes: number): number => Math.floor(bytes / segmentBytes) * segmentBytes;
  const wantedBytes = inSegments(preallocatedSegmentsBytes + snapshotBytes) + segmentBytes;
  const spareBytes = freeBytes - neededBytes * hysteresisFactor;
  if (level !== 'ok' || wantedBytes <= reserveBytes || spareBytes < 0) return reserveBytes;
  const possibleBytes = reserveBytes + inSegments(spareBytes);
  return Math.min(wantedBytes, possibleBytes);
}
