interface Entry<T> {
  readonly atMs: number;
  readonly serial: number;
  value: T | undefined;
}

/** A binary heap. Entries with the same time leave it in the order in which they were added. */
export class TimerQueue<T> {
  readonly #heap: Entry<T>[] = [];
  #serial = 0;

  /** Returns a function that removes the entry. */
  add(atMs: number, value: T): () => void {
    const entry: Entry<T> = { atMs, serial: (this.#serial += 1), value };
    let at = this.#heap.push(entry) - 1;
    while (at > 0 && this.#swapIfEarlier(at, (at - 1) >> 1)) at = (at - 1) >> 1;
    return () => void (entry.value = undefined);
  }

  take(): { readonly atMs: number; readonly value: T } | undefined {
    for (let first = this.#shift(); first !== undefined; first = this.#shift())
      if (first.value !== undefined) return { atMs: first.atMs, value: first.value };
    return undefined;
  }

  #shift(): Entry<T> | undefined {
    const first = this.#heap[0];
    const last = this.#heap.pop();
    if (last === undefined || last === first) return first;
    this.#heap[0] = last;
    for (let at = 0; ;) {
      const left = 2 * at + 1;
      const child = this.#isEarlier(left + 1, left) ? left + 1 : left;
      if (!this.#swapIfEarlier(child, at)) return first;
      at = child;
    }
  }

  #isEarlier(one: number, other: number): boolean {
    const a = this.#heap[one];
    const b = this.#heap[other];
    return a !== undefined && b !== undefined && (a.atMs - b.atMs || a.serial - b.serial) < 0;
  }

  #swapIfEarlier(one: number, other: number): boolean {
    if (!this.#isEarlier(one, other)) return false;
    [this.#heap[one], this.#heap[other]] = [this.#heap[other] as Entry<T>, this.#heap[one] as Entry<T>];
    return true;
  }
}
