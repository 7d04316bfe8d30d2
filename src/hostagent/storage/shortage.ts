import { parseBytes } from '../../api/formats/quantity.ts';
import { minFreeShare } from '../../api/storage/trash-drops.ts';
import { isHostError } from '../exec/host-error.ts';
import type { PoolUsage } from './driver.ts';
import type { LocatedPool } from './locate-pool.ts';

/** The size of a disk in bytes, if it has one. */
export type SpaceNeed = number | 'unknown';

export function availableBytesOfPool({
  totalBytes,
  usedBytes,
  availableBytes = totalBytes - usedBytes,
}: PoolUsage): number {
  return availableBytes;
}

/** Returns how many bytes the trash has to give up in this pool; 0 or less for none. */
export function computeTrashBytesToFree(usage: PoolUsage): number {
  const availableBytes = availableBytesOfPool(usage);
  const lacksMetadata = (usage.health?.metadataPercent ?? 0) > 100 * (1 - minFreeShare);
  return Math.max(minFreeShare * (usage.usedBytes + availableBytes) - availableBytes, lacksMetadata ? 1 : 0);
}

/**
 * Returns the size of the disk for which this error says that the pool had no space: `unknown` if it has none. Undefined for any
 * other error, such as a disk that is too small for its own content.
 */
export function findSpaceNeed(
  { driver, pool }: LocatedPool,
  error: unknown,
  sizeBytes: number | undefined,
): SpaceNeed | undefined {
  if (!isHostError(error, 'NoSpace')) return undefined;
  const said = readStderr(error);
  if (driver.name === 'lvm')
    return /insufficient free/i.test(said)
      ? (sizeBytes ?? parseBytes(pool.settings?.volumeSize ?? '10GiB'))
      : undefined;
  const hasOneFileSystem =
    ['btrfs', 'dir', 'zfs'].includes(driver.name) && pool.settings?.zfs?.blockMode !== true;
  return hasOneFileSystem && /No space left|out of space/.test(said) ? (sizeBytes ?? 'unknown') : undefined;
}

function readStderr(error: unknown): string {
  return isHostError(error) ? (error.failed?.stderrTail ?? error.message) + readStderr(error.cause) : '';
}
