import type { ConsensusError } from '../consensus-error.ts';
import type { CounterValues } from './store-counters.ts';

/**
 * The read interface of the revisioned key-value store; writing needs a `WritableStore`. Keys are strings ordered by
 * code unit, and values are opaque bytes. Each committed transaction gets the next revision, from one dense counter
 * that starts at 1. Each member holds the current state and recent history in memory, so `get`, `range` and `watch`
 * are local and may lag. Call `readBarrier` first for a linearizable read.
 */
export interface Store extends StoreReader {
  /** Resolves when this member's cache holds everything that was committed before the call. */
  readBarrier(signal: AbortSignal): Promise<void>;

  /** Resolves when the cache has reached `revision`. */
  waitForRevision(revision: number, signal: AbortSignal): Promise<void>;

  readonly leadership: LeadershipView;

  /** Returns this member's counters since it started. Cheap, for metrics and tests. */
  readStatistics(): StoreStatistics;
}

export interface StoreStatistics extends CounterValues {
  readonly revision: number;
  readonly compactedRevision: number;
  /** How far the oldest compactable revision exceeds the age limit. Normally 0. */
  readonly compactionLagMs: number;
  readonly keys: number;
  /** The number of revisions in the history, and the bytes of values that only it retains. */
  readonly historyLength: number;
  readonly historyBytes: number;
  readonly watchers: number;
  /** The leader's term, as far as this member knows; undefined without a leader. */
  readonly term: number | undefined;
  readonly isLeading: boolean;
  /** Transactions that wait for the next batch; 0 on a member that does not lead. */
  readonly queueLength: number;
  readonly queueBytes: number;
  /** The space available to this member's database, and the space that it needs to accept all writes. */
  readonly diskFreeBytes: number;
  readonly diskNeededBytes: number;
  /** Space reserved for deletions on a full disk. */
  readonly diskReserveBytes: number;
}

export interface StoreReader {
  /** The newest revision in this member's cache. */
  readonly revision: number;
  /** The oldest revision that can be read or watched. Older ones throw `Compacted`. */
  readonly compactedRevision: number;

  get(key: string): StoredEntry | undefined;

  /** Returns the entries whose key starts with `prefix`, in key order. Throws `Compacted` if `atRevision` is too old. */
  range(prefix: string, options?: RangeOptions): RangeResult;

  /**
   * Delivers every change above `fromRevision` to keys that start with `prefix`, in order, without gaps, in whole
   * revisions. Past changes are delivered before this returns; it throws `Compacted` if they are gone. The callback
   * must not block. It gets an empty list when the revision advances without a matching change, for bookmarks. `ended`
   * is called once: with `Compacted` if this member missed too much, or with `Closed` at shutdown.
   */
  watch(prefix: string, fromRevision: number, deliver: WatchCallback, ended: WatchEndCallback): WatchHandle;
}

export interface StoredEntry {
  readonly key: string;
  readonly value: Uint8Array;
  /** Revision of the last write. Entries are immutable: the object may be used as a cache key. */
  readonly revision: number;
}

export interface RangeOptions {
  /** Continue after this key. */
  readonly after?: string;
  readonly limit?: number;
  readonly atRevision?: number;
}

export interface RangeResult {
  readonly revision: number;
  readonly entries: readonly StoredEntry[];
  /** The number of entries omitted because of `limit`. */
  readonly remaining: number;
}

export type WriteOperation =
  | { readonly kind: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: string };

/** Holds when the key's last write has this revision; 0 means that the key does not exist. */
export interface Condition {
  readonly key: string;
  readonly revision: number;
}

export interface Transaction {
  readonly conditions: readonly Condition[];
  readonly operations: readonly WriteOperation[];
  /** Set by controllers. The commit fails with `Fenced` unless this term still leads. */
  readonly term?: number;
  /** The transaction is part of a deletion, so it is accepted on a full disk. */
  readonly isRemoval?: true;
}

export type CommitResult =
  | { readonly kind: 'committed'; readonly revision: number }
  | { readonly kind: 'conflict'; readonly key: string; readonly revision: number };

export interface Change {
  readonly key: string;
  /** Absent when the key was deleted. */
  readonly entry?: StoredEntry;
  /** What the key held before; absent when it was created. */
  readonly previous?: StoredEntry;
  readonly revision: number;
}

export type WatchCallback = (revision: number, changes: readonly Change[]) => void;

export type WatchEndCallback = (error: ConsensusError) => void;

export interface WatchHandle {
  close(): void;
}

export interface LeadershipView {
  /** The term in which this member leads and may write; undefined while it does not lead. */
  readonly leadingTerm: number | undefined;
  /** The first term that this member has known since it started. */
  readonly firstTerm?: number | undefined;
  /** The leaders that this member has known and lost since it started. */
  readonly formerLeaders?: ReadonlySet<string>;
  /** Name of the member that leads, as far as this one knows. */
  readonly leader: string | undefined;
  /** Calls back now and after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}
