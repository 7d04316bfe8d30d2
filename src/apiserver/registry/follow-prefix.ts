import { type ConsensusError } from '../../consensus/consensus-error.ts';
import type { Change, StoreReader, StoredEntry, WatchHandle } from '../../consensus/store/store.ts';
import { confineError } from '../../base/confine-error.ts';

export interface PrefixFollower {
  /** The complete state: at the start, and again after this member missed changes. */
  reset(entries: readonly StoredEntry[]): void;
  change(changes: readonly Change[]): void;
}

/** Keeps a cache in sync with all entries below a prefix. Returns a function that stops it. */
export function followPrefix(store: StoreReader, prefix: string, follower: PrefixFollower): () => void {
  let handle: WatchHandle | undefined;
  let isStopped = false;
  const start = (): void => {
    const { entries, revision } = store.range(prefix);
    follower.reset(entries);
    handle = store.watch(
      prefix,
      revision,
      (_revision, changes) => {
        // The store ends a watch that throws, and the cache would then be stale for all objects.
        if (changes.length > 0) confineError(prefix, () => follower.change(changes));
      },
      restart,
    );
  };
  const restart = (error: ConsensusError): void => {
    if (error.code === 'Compacted' && !isStopped) start();
  };
  start();
  return () => {
    isStopped = true;
    handle?.close();
  };
}

/** Like `followPrefix`, for a cache that takes one entry at a time. `clear` empties it before it is refilled. */
export function followEntries(
  store: StoreReader,
  prefix: string,
  cache: {
    readonly clear: () => void;
    /** The entry is undefined when it was deleted. */
    readonly put: (key: string, entry: StoredEntry | undefined, previous?: StoredEntry) => void;
  },
): () => void {
  return followPrefix(store, prefix, {
    reset(entries) {
      cache.clear();
      for (const entry of entries) confineError(entry.key, () => cache.put(entry.key, entry));
    },
    change(changes) {
      for (const { key, entry, previous } of changes)
        confineError(key, () => cache.put(key, entry, previous));
    },
  });
}
