import { mebibyte } from '../../base/sizes.ts';

/** `low` rejects writes that grow the store. `full` rejects all writes except those that free space. */
export type DiskLevel = 'full' | 'low' | 'ok';

export interface DiskMeasure {
  /** The space that our processes can still use. */
  readonly freeBytes: number;
  /** The size of the largest database snapshot. The next one is written beside it. */
  readonly snapshotBytes: number;
  /** The size of the reserve file, which is not counted as free. */
  readonly reserveBytes: number;
}

export interface DiskReport extends DiskMeasure {
  readonly level: DiskLevel;
  /** The level is `low` below this much free space. */
  readonly neededBytes: number;
}

export const segmentBytes = 8 * mebibyte;
// libraft preallocates up to three segments.
export const preallocatedSegmentsBytes = 3 * segmentBytes;
// Covers the writes between two measurements, and the deletions that free space afterwards.
const marginBytes = 40 * mebibyte;
// Hysteresis: leaving a level takes this factor more free space than entering it, or every deletion would toggle the level.
export const hysteresisFactor = 1.25;

const ranks: Record<DiskLevel, number> = { ok: 0, low: 1, full: 2 };

export function isWorse(one: DiskLevel, other: DiskLevel): boolean {
  return ranks[one] > ranks[other];
}

export function evaluateDisk(measure: DiskMeasure, before: DiskLevel): DiskReport {
  const { freeBytes, snapshotBytes } = measure;
  const fullBytes = preallocatedSegmentsBytes + snapshotBytes;
  const neededBytes = fullBytes + marginBytes + snapshotBytes;
  const isBelow = (level: DiskLevel, bytes: number): boolean =>
    freeBytes < (isWorse(level, before) ? bytes : bytes * hysteresisFactor);
  const level = isBelow('full', fullBytes) ? 'full' : isBelow('low', neededBytes) ? 'low' : 'ok';
  return { ...measure, level, neededBytes };
}

/** Describes the free space, for messages about rejected writes. */
export function describeFreeSpace({ freeBytes, neededBytes, reserveBytes, level }: DiskReport): string {
  const inMebibytes = (bytes: number): string => `${Math.floor(bytes / mebibyte)} MiB`;
  const left = `${inMebibytes(freeBytes)} left where the database needs ${inMebibytes(neededBytes)}`;
  return level === 'full' ? `${left}, and ${inMebibytes(reserveBytes)} reserved for deletions` : left;
}
