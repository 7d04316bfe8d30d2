import { nowLowerBound } from '../../base/clock.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { eventPrefix } from '../registry/storage-key.ts';
import { followPrefix } from '../registry/follow-prefix.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ControllerContext } from './controller-context.ts';
import { deleteEntries } from './update-stored-object.ts';
import { confineError } from '../../base/confine-error.ts';

interface EventLimits {
  readonly keptMs: number;
  /**
   * The number of Events is limited, because every member keeps all of them in memory, and a burst of changes records
   * one or two for each change.
   */
  readonly maxCount: number;
}

const defaultLimits: EventLimits = {
  keptMs: 60 * 60 * 1000, // the same retention as in Kubernetes
  maxCount: 10_000,
};
const batch = { size: 100, perPass: 5 };

interface EventExpiry {
  /**
   * Deletes Events that have not recurred for an hour. Above the maximum, it also deletes the least recently written ones
   * of the namespace that has the most, so that a noisy namespace does not evict the Events of others.
   */
  readonly expireEvents: (context: ControllerContext) => Promise<void>;
  close(): void;
}

/** Indexes each Event's age when it is written, so that a pass does not have to read all Events. */
export function createEventExpiry(
  store: StoreReader,
  { keptMs, maxCount }: EventLimits = defaultLimits,
): EventExpiry {
  /** Ordered by last write. */
  const seenMs = new Map<string, number>();
  /** The same keys in the same order, by namespace. */
  const crowds = new Map<string, Set<string>>();
  // A lower bound for the time of all Events. It is too low after the oldest one was deleted or repeated.
  let oldestMs = Number.POSITIVE_INFINITY;
  const put = (key: string, entry: StoredEntry | undefined): void => {
    const namespace = key.slice(0, key.indexOf('/', eventPrefix.length));
    const crowd = crowds.get(namespace) ?? new Set();
    seenMs.delete(key);
    crowd.delete(key);
    if (entry === undefined) {
      if (crowd.size === 0) crowds.delete(namespace);
      return;
    }
    crowds.set(namespace, crowd.add(key));
    const ms = readLastSeenMs(decodeStoredJson(entry.value) as JsonObject);
    seenMs.set(key, ms);
    oldestMs = Math.min(oldestMs, ms);
  };
  const close = followPrefix(store, eventPrefix, {
    reset(entries) {
      seenMs.clear();
      crowds.clear();
      oldestMs = Number.POSITIVE_INFINITY;
      for (const entry of entries.toSorted((one, other) => one.revision - other.revision))
        confineError(entry.key, () => put(entry.key, entry));
    },
    change(changes) {
      for (const { key, entry } of changes) confineError(key, () => put(key, entry));
    },
  });

  return {
    close,
    async expireEvents(context) {
      // A concurrently repeated Event makes the batch conflict. The next pass retries it.
      const forget = (keys: readonly string[]): Promise<void> =>
        deleteEntries(
          context,
          keys.map((key) => store.get(key)).filter((entry) => entry !== undefined),
        );
      for (let count = 0; count < batch.perPass && seenMs.size > maxCount; count += 1) {
        const excess = Math.min(seenMs.size - maxCount, batch.size);
        await forget([...findLargest(crowds.values()).values().take(excess)]);
      }
      const horizonMs = nowLowerBound(context.clock) - keptMs;
      if (oldestMs >= horizonMs) return;
      const old = [...seenMs].filter(([, ms]) => ms < horizonMs).map(([key]) => key);
      await forget(old.slice(0, batch.size));
      oldestMs = seenMs.values().reduce((oldest, ms) => Math.min(oldest, ms), Number.POSITIVE_INFINITY);
    },
  };
}

function findLargest(sets: IteratorObject<ReadonlySet<string>>): ReadonlySet<string> {
  return sets.reduce((most, set) => (set.size > most.size ? set : most), new Set());
}

function readLastSeenMs(event: JsonObject): number {
  const { lastTimestamp, eventTime, series } = event as {
    lastTimestamp?: string | null;
    eventTime?: string | null;
    series?: { lastObservedTime?: string | null };
  };
  const seen = [series?.lastObservedTime, lastTimestamp, eventTime, metadataOf(event).creationTimestamp]
    .map((time) => Date.parse(time ?? ''))
    .filter((ms) => !Number.isNaN(ms));
  return Math.max(0, ...seen);
}
