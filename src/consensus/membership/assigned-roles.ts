import type { Change, StoreReader } from '../store/store.ts';

/** Where the store has the roles that users assign to members. */
export interface RoleSource {
  /** A member's key is this prefix and its name. */
  readonly prefix: string;
  readonly decode: (value: Uint8Array) => readonly string[];
}

/** The members' assigned roles, according to this member's copy of the store. */
export class AssignedRoles {
  readonly #roles = new Map<string, readonly string[]>();
  readonly #listeners = new Set<() => void>();

  has(member: string, role: 'event-hub' | 'witness'): boolean {
    return this.#roles.get(member)?.includes(role) === true;
  }

  /** Calls back after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => this.#listeners.delete(changed);
  }

  /** Follows the store from now on. Restarts the watch when a snapshot ends it. */
  follow(store: StoreReader, source: RoleSource): void {
    const known = [...this.#roles.keys()].map((name) => ({ key: source.prefix + name }));
    const stored = store.range(source.prefix).entries.map((entry) => ({ key: entry.key, entry }));
    this.#apply([...known, ...stored], source);
    store.watch(
      source.prefix,
      store.revision,
      (_revision, changes) => this.#apply(changes, source),
      (error) => {
        if (error.code === 'Compacted') this.follow(store, source);
      },
    );
  }

  #apply(changes: readonly Pick<Change, 'entry' | 'key'>[], { decode, prefix }: RoleSource): void {
    let hasChanged = false;
    for (const { entry, key } of changes) {
      const name = key.slice(prefix.length);
      const roles = entry === undefined ? [] : decode(entry.value);
      hasChanged ||= roles.join() !== (this.#roles.get(name) ?? []).join();
      if (roles.length === 0) this.#roles.delete(name);
      else this.#roles.set(name, roles);
    }
    if (hasChanged) for (const changed of [...this.#listeners]) changed();
  }
}
