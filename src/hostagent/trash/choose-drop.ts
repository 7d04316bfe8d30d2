import type { TrashItem } from '../../api/generated/trash-item.ts';
import { sortTrashOldestFirst } from '../../api/storage/trash.ts';
import type { PoolUsage } from '../storage/driver.ts';

const minFreeShare = 0.1;
/**
 * The size assumed for a disk without a size limit. The limit is used instead of the actual size, because measuring a
 * disk can take minutes.
 */
const usualBytes = 10 * 1024 ** 3;
/**
 * The limit on the encoded size of a namespace's items. Items count against no quota, so a namespace could otherwise
 * fill the database with them.
 */
const maxObjectBytes = 4 * 1024 ** 2;

/**
 * Returns the items to drop from one pool, and the cause. If the pool is low on space, that is the oldest item of the
 * namespace with the most data in the trash.
 */
export function chooseDrops(
  items: readonly TrashItem[],
  { totalBytes, usedBytes, availableBytes = totalBytes - usedBytes, health }: PoolUsage,
): { readonly items: readonly TrashItem[]; readonly cause: string } {
  const groups = [...Map.groupBy(sortTrashOldestFirst(items), ({ spec }) => spec.of.namespace).values()];
  const surplus = groups.flatMap((group) => {
    let bytes = 0;
    return group.toReversed().filter(({ spec }) => (bytes += JSON.stringify(spec).length) > maxObjectBytes);
  });
  if (surplus.length > 0) return { items: surplus, cause: 'has too many items of this namespace' };
  const usedShare = Math.max(usedBytes / (usedBytes + availableBytes), (health?.metadataPercent ?? 0) / 100);
  const weigh = (group: readonly TrashItem[]): number =>
    group.reduce((sum, { spec }) => sum + (spec.sizeBytes ?? usualBytes), 0);
  const [heaviest = []] = groups.toSorted((a, b) => weigh(b) - weigh(a));
  return { items: usedShare > 1 - minFreeShare ? heaviest.slice(0, 1) : [], cause: 'is short of space' };
}
