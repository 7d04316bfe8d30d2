import type { FieldType } from './field-type.ts';
import { groupItems, identifyItems, type ListItem, type ListType, typeOfItem } from './list-items.ts';

type MergeItem = (live: unknown, applied: unknown, type: FieldType) => unknown;

export function mergeLists(live: unknown, applied: unknown, type: ListType, mergeItem: MergeItem): unknown[] {
  const liveGroups = groupItems(live, type);
  return orderItems(identifyItems(live, type), identifyItems(applied, type)).map(({ item, isApplied }) => {
    const twins = liveGroups.get(item.element) ?? [];
    // If the live list has duplicates of an item, the applied item replaces them all instead of merging.
    if (!isApplied || twins.length !== 1) return item.value;
    return mergeItem(twins[0], item.value, typeOfItem(type));
  });
}

interface OrderedItem {
  readonly item: ListItem;
  readonly isApplied: boolean;
}

/**
 * Orders the items of a merged list. Applied items keep their applied order. An item that only the live list has stays
 * before the applied items that follow it in the live list.
 */
function orderItems(live: readonly ListItem[], applied: readonly ListItem[]): OrderedItem[] {
  const inLive = new Set(live.map(({ element }) => element));
  const inApplied = new Set(applied.map(({ element }) => element));
  /** The items that are in both lists, in applied order. `next` indexes the first one not taken yet. */
  const shared = applied.map(({ element }) => element).filter((element) => inLive.has(element));
  let left = 0;
  let right = 0;
  let next = 0;
  const ordered: OrderedItem[] = [];
  const takeApplied = (): void => {
    const fresh = applied[right];
    if (fresh === undefined) return;
    right += 1;
    if (shared[next] === fresh.element) next += 1;
    if (live[left]?.element === fresh.element) left += 1;
    ordered.push({ item: fresh, isApplied: true });
  };
  while (left < live.length || right < applied.length) {
    const old = live[left];
    if (old === undefined || old.element === applied[right]?.element) {
      takeApplied();
    } else if (!inApplied.has(old.element)) {
      left += 1;
      ordered.push({ item: old, isApplied: false });
    } else if (old.element === shared[next]) {
      takeApplied();
    } else {
      left += 1; // Taken already, or to be taken later at its place in the applied list.
    }
  }
  return ordered;
}
