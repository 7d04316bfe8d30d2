/** The ids of the volumes that this host has and the cluster does not know here. The member agent tells them. */
export class StrayVolumes {
  readonly #ids: Set<string>;
  readonly #watchers = new Set<() => void>();

  /** Begins with what was told before: a wish to discard one lasts only while it is told. */
  constructor(told: readonly string[]) {
    this.#ids = new Set(told);
  }

  set(id: string, isStray: boolean): void {
    if (this.#ids.has(id) === isStray) return;
    if (isStray) this.#ids.add(id);
    else this.#ids.delete(id);
    for (const tell of this.#watchers) tell();
  }

  list(): readonly string[] {
    return [...this.#ids].toSorted();
  }

  subscribe(changed: () => void): void {
    this.#watchers.add(changed);
  }
}
