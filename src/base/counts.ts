/** Counters per holder, with their total. */
export class KeyedCounters {
  total = 0;
  readonly #byHolder = new Map<string, number>();

  of(holder: string): number {
    return this.#byHolder.get(holder) ?? 0;
  }

  /**
   * The rule for every resource that tenants share: a holder may have no more than remains free. A single holder gets
   * half of the capacity, two get a third each, and so on, so that some is always left for the next holder.
   */
  hasShareFor(holder: string, capacity: number, amount = 1): boolean {
    return this.of(holder) + amount <= capacity - this.total;
  }

  /** Returns the holder that has the most. */
  findLargest(): string | undefined {
    let largest: string | undefined;
    for (const [holder, count] of this.#byHolder)
      if (largest === undefined || count > this.of(largest)) largest = holder;
    return largest;
  }

  /** Adds one. Returns an idempotent function that subtracts it again. */
  add(holder: string): () => void {
    this.change(holder, 1);
    const held = { isOver: false };
    return () => {
      if (held.isOver) return;
      held.isOver = true;
      this.change(holder, -1);
    };
  }

  change(holder: string, by: number): void {
    this.total += by;
    const rest = this.of(holder) + by;
    // Holder names come from clients, so delete unused entries or the map would grow without bound.
    if (rest === 0) this.#byHolder.delete(holder);
    else this.#byHolder.set(holder, rest);
  }
}
