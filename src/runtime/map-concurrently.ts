import { from, lastValueFrom, mergeMap, toArray } from 'rxjs';

/** Returns the results in the order in which they finish. After a failure, no further work starts. */
export function mapConcurrently<T, R>(
  items: readonly T[],
  limit: number,
  work: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  return lastValueFrom(from(items).pipe(mergeMap(work, limit), toArray()));
}
