import type { Instance } from '../../api/generated/instance.ts';
import { sortByPriority } from '../../api/instance/boot-sequence.ts';
import { compareText } from '../../base/compare-text.ts';

/**
 * Orders the instances that wait for capacity, oldest first. Priority only reorders instances within a namespace, so that a
 * tenant cannot get ahead of another with a number that it chooses itself.
 */
export function sortPendingInstances(waiting: readonly Instance[]): readonly Instance[] {
  const byAge = waiting.toSorted((a, b) =>
    compareText(a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? ''),
  );
  return sortByPriority(byAge, ({ spec }) => spec.placement?.priority ?? 0);
}
