import type { Instance } from '../../api/generated/instance.ts';
import { sortByPriority } from '../../api/instance/boot-sequence.ts';
import { compareText } from '../../base/compare-text.ts';

/**
 * Who gets room first. The oldest does; but each turn of a namespace goes to its instance with the highest priority, so
 * that no tenant gets ahead of another by a number that is its own to choose.
 */
export function orderWaiting(waiting: readonly Instance[]): readonly Instance[] {
  const byAge = waiting.toSorted((a, b) =>
    compareText(a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? ''),
  );
  return sortByPriority(byAge, ({ spec }) => spec.placement?.priority ?? 0);
}
