import type { TrashItem } from '../../api/generated/trash-item.ts';
import { sortTrashOldestFirst } from '../../api/storage/trash.ts';
import type { PoolUsage } from '../storage/driver.ts';

const minFreeShare = 0.1;
/** Measuring a disk can take minutes, so its size limit stands for it, or else this. */
const usualBytes = 10 * 1024 ** 3;

/** Returns the item to drop from a pool that runs short: the oldest one of the namespace that has most in the trash. */
export function chooseDrop(
  items: readonly TrashItem[],
  { totalBytes, usedBytes, health }: PoolUsage,
): TrashItem | undefined {
  const usedShare = Math.max(usedBytes / totalBytes, (health?.metadataPercent ?? 0) / 100);
  if (!(usedShare > 1 - minFreeShare)) return undefined;
  const weigh = (group: readonly TrashItem[]): number =>
    group.reduce((sum, { spec }) => sum + (spec.sizeBytes ?? usualBytes), 0);
  const groups = Map.groupBy(sortTrashOldestFirst(items), ({ spec }) => spec.of.namespace);
  return [...groups.values()].toSorted((a, b) => weigh(b) - weigh(a))[0]?.[0];
}
