import { clusters, profiles } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { namespacePrefix, prefixOf, storageKey, type NamespacedName } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { memoize } from '../../base/memoize.ts';

/** Stored objects, with a decode cache. */
export interface StoreView {
  readonly get: <T extends KubernetesObject>(resource: Resource<T>, place: NamespacedName) => T | undefined;
  readonly list: <T extends KubernetesObject>(resource: Resource<T>, namespace?: string) => readonly T[];
}

interface Write {
  readonly prefix: string;
  readonly place: NamespacedName;
  /** Undefined for a deletion. */
  readonly object: JsonObject | undefined;
}

/** Decodes an entry once for all callers, which must not modify the result. */
export const decodeEntryCached = memoize(({ value }: StoredEntry) => decodeStoredJson(value));
// Nearly every write reads objects of these kinds, and there are few of them, so they stay decoded.
const sharedPrefixes = [namespacePrefix, prefixOf(clusters), prefixOf(profiles)];

/** Returns a view of this member's store, optionally as it would be after `write`. */
export function viewStore(store: Pick<StoreReader, 'get' | 'range'>, write?: Write): StoreView {
  const known = new Map<string, unknown>(write && [[storageKey(write.prefix, write.place), write.object]]);
  function read(key: string): unknown {
    const entry = known.has(key) ? undefined : store.get(key);
    const isShared = sharedPrefixes.some((prefix) => key.startsWith(prefix));
    if (entry !== undefined)
      known.set(key, isShared ? decodeEntryCached(entry) : decodeStoredJson(entry.value));
    return known.get(key);
  }
  return {
    get: <T extends KubernetesObject>(resource: Resource<T>, place: NamespacedName) =>
      read(storageKey(prefixOf(resource), place)) as T | undefined, // validated when written
    list: <T extends KubernetesObject>(resource: Resource<T>, namespace?: string) =>
      store
        .range(prefixOf(resource) + (namespace === undefined ? '' : `${namespace}/`))
        .entries.map(({ key }) => read(key) as T), // validated when written
  };
}
