import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { storageKey, storagePrefix, type ObjectPlace } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';

/** Objects of Muster's own kinds, with a decode cache. */
export interface StoreView {
  readonly get: <T extends KubernetesObject>(resource: Resource<T>, place: ObjectPlace) => T | undefined;
  readonly list: <T extends KubernetesObject>(resource: Resource<T>, namespace?: string) => readonly T[];
}

interface Write {
  readonly plural: string;
  readonly place: ObjectPlace;
  readonly object: JsonObject;
}

/** What this member has in its store, or would have after a write. */
export function viewStore(store: StoreReader, write?: Write): StoreView {
  const keyOf = (plural: string, place: ObjectPlace): string =>
    storageKey(storagePrefix(musterGroup, plural), place);
  const known = new Map<string, unknown>(write && [[keyOf(write.plural, write.place), write.object]]);
  function read(key: string): unknown {
    const entry = known.has(key) ? undefined : store.get(key);
    if (entry !== undefined) known.set(key, decodeStoredJson(entry.value));
    return known.get(key);
  }
  return {
    get: <T extends KubernetesObject>({ plural }: Resource<T>, place: ObjectPlace) =>
      read(keyOf(plural, place)) as T | undefined, // validated when written
    list: <T extends KubernetesObject>({ plural }: Resource<T>, namespace?: string) =>
      store
        .range(storagePrefix(musterGroup, plural) + (namespace === undefined ? '' : `${namespace}/`))
        .entries.map(({ key }) => read(key) as T), // validated when written
  };
}
