// Decides which items of one pool give up their space. Members, restores and plans all ask here.
import { parseQuantity } from '../formats/parse-quantity.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import type { KubernetesObject } from '../meta.ts';
import { isStrayItem, sortTrashOldestFirst } from './trash.ts';

/** The part of a ResourceQuota that limits storage. */
export interface StorageQuota extends KubernetesObject {
  readonly status?: Partial<Record<'hard' | 'used', Record<string, string>>>;
}

/** The trash keeps this share of a pool available. */
export const minFreeShare = 0.1;
/** Items count against no quota of objects, so a namespace could otherwise fill the database with them. */
const maxObjectBytes = 4 * 1024 ** 2;

export function isTrashItemEvictable(item: TrashItem): boolean {
  return (
    !isStrayItem(item) &&
    (item.metadata.deletionTimestamp ?? item.status?.nextDisk ?? item.status?.reservedBy) === undefined
  );
}

/** Whether a set has replaced or removed the disk, which it had declared as disposable. Only those give way to a new disk. */
export function isDisposableItem({ spec }: TrashItem): boolean {
  return spec.reason === 'ReplicaDeleted' && spec.erasedBy?.startsWith('system:controller:') === true;
}

/** Returns the droppable items that share their space with a new disk on this member. */
export function listEvictableTrashItems(
  items: readonly TrashItem[],
  pool: string,
  member: string | undefined,
): readonly TrashItem[] {
  return items.filter(
    (one) => one.spec.pool === pool && (one.spec.member ?? member) === member && isTrashItemEvictable(one),
  );
}

export function sumItemBytes(items: readonly TrashItem[]): number {
  return items.reduce((sum, { status }) => sum + (status?.usedBytes ?? 0), 0);
}

/** Returns the oldest items of each namespace whose items are too large as objects. */
export function listTrashItemsOverLimit(items: readonly TrashItem[]): readonly TrashItem[] {
  return [...groupByNamespace(items).values()].flatMap((group) => {
    let bytes = 0;
    return group.toReversed().filter(({ spec }) => (bytes += JSON.stringify(spec).length) > maxObjectBytes);
  });
}

/**
 * Returns the items to drop for this many bytes, or all if they have fewer. The next one is always the oldest of the
 * namespace that is furthest over its quota, or else of the one that has most. Those that turn out unnecessary are spared.
 */
export function chooseTrashItemsToEvict(
  items: readonly TrashItem[],
  neededBytes: number,
  quotas: readonly StorageQuota[],
): readonly TrashItem[] {
  const shares = [...groupByNamespace(items)].map(([namespace, left]) => ({
    left,
    bytes: sumItemBytes(left),
    allowedBytes: findUnusedQuota(quotas, namespace),
  }));
  const excess = ({ bytes, allowedBytes }: (typeof shares)[number]): number =>
    Math.max(0, bytes - allowedBytes);
  const chosen = new Set<TrashItem>();
  let spareBytes = -neededBytes;
  while (spareBytes < 0) {
    const [share] = shares
      .filter(({ left }) => left.length > 0)
      .toSorted((a, b) => excess(b) - excess(a) || b.bytes - a.bytes);
    const item = share?.left.shift();
    if (share === undefined || item === undefined) break;
    share.bytes -= sumItemBytes([item]);
    spareBytes += sumItemBytes([item]);
    chosen.add(item);
  }
  for (const item of [...chosen].toReversed()) {
    if (sumItemBytes([item]) > spareBytes) continue;
    spareBytes -= sumItemBytes([item]);
    chosen.delete(item);
  }
  return [...chosen];
}

function groupByNamespace(items: readonly TrashItem[]): ReadonlyMap<string, TrashItem[]> {
  return Map.groupBy(sortTrashOldestFirst(items), ({ spec }) => spec.of.namespace);
}

function findUnusedQuota(quotas: readonly StorageQuota[], namespace: string): number {
  const read = (amounts: Record<string, string> | undefined, absent: number): number =>
    Number(parseQuantity(amounts?.['requests.storage'] ?? '') ?? absent) / 1e9;
  return Math.min(
    ...quotas
      .filter(({ metadata }) => metadata.namespace === namespace)
      .map(({ status }) => read(status?.hard, Infinity) - read(status?.used, 0)),
  );
}
