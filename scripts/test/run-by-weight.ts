export interface Capacity {
  /** The most that the weights of the running items add up to. */
  readonly weight: number;
  /** The most items at a time. */
  readonly lanes: number;
}

/**
 * Starts the first waiting item that fits beside the running ones. An item that exceeds the capacity runs alone. The measured
 * load plays no part: clusters that wait look idle, and then get busy together.
 */
export async function runByWeight<T>(
  items: readonly T[],
  weigh: (item: T) => number,
  capacity: Capacity,
  run: (item: T) => Promise<void>,
): Promise<void> {
  const waiting = new Set(items);
  const running = new Map<T, Promise<void>>();
  function fits(item: T): boolean {
    const total = running.keys().reduce((sum, other) => sum + weigh(other), weigh(item));
    return running.size === 0 || (running.size < capacity.lanes && total <= capacity.weight);
  }
  while (waiting.size + running.size > 0) {
    for (const item of waiting) {
      if (!fits(item)) continue;
      waiting.delete(item);
      running.set(
        item,
        run(item).finally(() => running.delete(item)),
      );
    }
    await Promise.race(running.values());
  }
}
