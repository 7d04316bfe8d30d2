import { from, groupBy, lastValueFrom, mergeMap } from 'rxjs';

export interface Lanes<T> {
  /** How many items of one lane are in progress at once. */
  readonly width: number;
  /** By default, all items share one lane. */
  readonly laneOf?: (item: T) => string | undefined;
}

/** Starts each lane's items in order. A failure stops no other item: the first error is thrown when all have ended. */
export async function runInLanes<T>(
  items: readonly T[],
  { width, laneOf = () => undefined }: Lanes<T>,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = [];
  const attempt = async (item: T): Promise<void> => {
    try {
      await work(item);
    } catch (error) {
      errors.push(error);
    }
  };
  const ended = from(items).pipe(
    groupBy(laneOf),
    mergeMap((lane) => lane.pipe(mergeMap(attempt, width))),
  );
  await lastValueFrom(ended, { defaultValue: undefined });
  if (errors.length > 0) throw errors[0];
}
