/** How many there are, in all and of each holder. */
export class Counts {
  total = 0;
  readonly #byHolder = new Map<string, number>();

  of(holder: string): number {
    return this.#byHolder.get(holder) ?? 0;
  }

  /** The answer gives it back, once. */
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
    // Names come from outside: those who have left must not stay behind in memory.
    if (rest === 0) this.#byHolder.delete(holder);
    else this.#byHolder.set(holder, rest);
  }
}
