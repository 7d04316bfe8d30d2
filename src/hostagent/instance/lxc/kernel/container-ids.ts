import type { IdRange } from '../../../../api/instance/raw-idmap.ts';
import type { IdMap } from '../../../exec/id-map.ts';

/** The whole map of an unprivileged container, in ascending order: its own IDs, except where `hostIds` replace them. */
export function listIdRanges({ base, count }: IdMap, hostIds: readonly IdRange[] = []): readonly IdRange[] {
  return (['uid', 'gid'] as const).flatMap((type) => {
    const own = (first: number, end: number): readonly IdRange[] =>
      first < end ? [{ type, inside: first, host: base + first, count: end - first }] : [];
    const ranges: IdRange[] = [];
    let next = 0;
    for (const range of hostIds.filter((one) => one.type === type).toSorted((a, b) => a.inside - b.inside)) {
      ranges.push(...own(next, Math.min(range.inside, count)), range);
      next = range.inside + range.count;
    }
    return [...ranges, ...own(next, count)];
  });
}

/** The host's user or group ID of the container's root. */
export function findRootId(
  { base }: IdMap,
  hostIds: readonly IdRange[] = [],
  of: IdRange['type'] = 'uid',
): number {
  return hostIds.find(({ type, inside }) => type === of && inside === 0)?.host ?? base;
}
