import { compareText } from '../base/compare-text.ts';
import type {
  Change,
  CommitResult,
  LeadershipView,
  RangeOptions,
  RangeResult,
  Store,
  StoredEntry,
  StoreReader,
  StoreStatistics,
  Transaction,
  WatchCallback,
  WatchHandle,
  WriteOperation,
} from '../consensus/store/store.ts';

/** Reads a store with some of its keys replaced, or removed where the entry is undefined. Watches see only changes of the layer. */
class Layer implements StoreReader {
  readonly entries = new Map<string, StoredEntry | undefined>();
  protected readonly base: Store;
  protected readonly watchers = new Map<WatchCallback, string>();

  constructor(base: Store) {
    this.base = base;
  }

  get revision(): number {
    return this.base.revision;
  }

  get compactedRevision(): number {
    return this.base.compactedRevision;
  }

  get(key: string): StoredEntry | undefined {
    return this.entries.has(key) ? this.entries.get(key) : this.base.get(key);
  }

  range(prefix: string, { after = '', limit = Infinity }: RangeOptions = {}): RangeResult {
    const kept = this.base.range(prefix).entries.filter(({ key }) => !this.entries.has(key));
    const own = this.entries
      .values()
      .filter((entry): entry is StoredEntry => entry?.key.startsWith(prefix) === true);
    const all = [...kept, ...own].filter(({ key }) => key > after).sort((a, b) => compareText(a.key, b.key));
    const entries = all.slice(0, limit);
    return { revision: this.revision, entries, remaining: all.length - entries.length };
  }

  watch(prefix: string, _fromRevision: number, deliver: WatchCallback): WatchHandle {
    this.watchers.set(deliver, prefix);
    return { close: () => void this.watchers.delete(deliver) };
  }
}

/** Keeps writes in memory. It is given only the read interface of the real store, so a plan cannot change the real store. */
export class OverlayStore extends Layer implements Store {
  /** The store without the plan's writes, even where the real store has changed the same keys since. */
  readonly before: Layer;
  readonly leadership: LeadershipView;
  // Simulated revisions start far above real ones, so that a precondition never confuses the two.
  #lastRevision = 2 ** 52;

  constructor(base: Store) {
    super(base);
    this.before = new Layer(base);
    this.leadership = base.leadership;
  }

  commit({ conditions, operations }: Transaction): Promise<CommitResult> {
    for (const { key, revision: expected } of conditions) {
      const revision = this.get(key)?.revision ?? 0;
      if (revision !== expected) return Promise.resolve({ kind: 'conflict', key, revision });
    }
    return Promise.resolve({ kind: 'committed', revision: this.write(operations) });
  }

  /** Returns the new revision. */
  write(operations: readonly WriteOperation[]): number {
    const revision = (this.#lastRevision += 1);
    const changes = operations.map((operation): Change => {
      const { key } = operation;
      const previous = this.get(key);
      const entry = operation.kind === 'put' ? { key, value: operation.value, revision } : undefined;
      if (!this.entries.has(key)) this.before.entries.set(key, previous);
      this.entries.set(key, entry);
      return { key, revision, ...(entry && { entry }), ...(previous && { previous }) };
    });
    for (const [deliver, prefix] of this.watchers)
      deliver(
        revision,
        changes.filter(({ key }) => key.startsWith(prefix)),
      );
    return revision;
  }

  /** A plan waits for the real store once, at its start. */
  readBarrier(): Promise<void> {
    return Promise.resolve();
  }

  waitForRevision(): Promise<void> {
    return Promise.resolve();
  }

  readStatistics(): StoreStatistics {
    return this.base.readStatistics();
  }
}
