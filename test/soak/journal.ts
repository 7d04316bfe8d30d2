/** What a soak has done and found. A find does not end it: one run is to show them all. */
export class Journal {
  readonly finds: string[] = [];
  readonly #counts = new Map<string, number>();

  /** With the time of day, by which the members' logs can be read beside it. */
  report(line: string): void {
    console.log(`${new Date().toISOString().slice(11, 19)} ${line}`);
  }

  count(what: string, times = 1): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + times);
  }

  countOf(what: string): number {
    return this.#counts.get(what) ?? 0;
  }

  found(check: string, what: string): void {
    this.finds.push(`${check}: ${what}`);
    this.report(`FOUND ${check}: ${what}`);
  }

  /** Whatever it throws is a find. Answers whether it went well. */
  async attempt(check: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      this.found(check, error instanceof Error ? error.message : String(error));
      return false;
    }
  }

  listCounts(): readonly string[] {
    return [...this.#counts].map(([what, count]) => `${what}: ${count}`).toSorted();
  }
}
