import type { ObjectMeta } from '../../api/meta.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { StoreReader, StoredEntry } from '../../consensus/store/store.ts';
import { followEntries } from '../registry/follow-prefix.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { findDeleter } from '../registry/find-deleter.ts';

/** The keys of the objects that garbage collection must check. */
export interface OwnershipIndex {
  /** Objects with an owner that may have been deleted since they were last checked. */
  readonly suspects: ReadonlySet<string>;
  /** Objects that wait for their dependents to be deleted or orphaned. */
  readonly waiting: ReadonlySet<string>;
  dependentsOf(ownerUid: string): Iterable<string>;
  /** The user who deleted an owner of the object, if that was recorded while this index was open. */
  deleterOf(key: string): string | undefined;
  /** Marks the stored version of the object as checked. */
  acquit(key: string): void;
  close(): void;
}

export function createOwnershipIndex(store: StoreReader): OwnershipIndex {
  const owners = new Map<string, readonly string[]>();
  const dependents = new Map<string, Set<string>>();
  const suspects = new Set<string>();
  const waiting = new Set<string>();
  const deleters = new Map<string, string | undefined>();

  const forget = (key: string): void => {
    suspects.delete(key);
    for (const uid of owners.get(key) ?? []) {
      const others = dependents.get(uid);
      others?.delete(key);
      if (others?.size === 0) dependents.delete(uid);
    }
    owners.delete(key);
  };
  const close = followEntries(store, '/registry/', {
    clear() {
      for (const keys of [owners, dependents, suspects, waiting, deleters]) keys.clear();
    },
    put(key, entry, previous) {
      forget(key);
      const uids = storedBytesInclude(entry, '"ownerReferences":[') ? listOwners(entry) : [];
      if (uids.length > 0) {
        owners.set(key, uids);
        suspects.add(key);
      }
      for (const uid of uids) dependents.set(uid, (dependents.get(uid) ?? new Set()).add(key));
      if (storedBytesInclude(entry, '"foregroundDeletion"') || storedBytesInclude(entry, '"orphan"'))
        waiting.add(key);
      else waiting.delete(key);
      if (uids.length === 0) deleters.delete(key);
      if (entry !== undefined || previous === undefined || dependents.size === 0) return;
      const owner = decodeStoredJson(previous.value) as JsonObject; // the object was validated when stored
      for (const orphan of dependents.get(metadataOf(owner).uid ?? '') ?? []) {
        suspects.add(orphan);
        deleters.set(orphan, findDeleter(owner));
      }
    },
  });
  return {
    suspects,
    waiting,
    close,
    dependentsOf: (uid) => dependents.get(uid) ?? [],
    deleterOf: (key) => deleters.get(key),
    acquit: (key) => void suspects.delete(key),
  };
}

function listOwners(entry: StoredEntry | undefined): readonly string[] {
  return (readMetadata(entry).ownerReferences ?? []).map(({ uid }) => uid);
}

function readMetadata(entry: StoredEntry | undefined): Partial<ObjectMeta> {
  if (entry === undefined) return {};
  const { metadata = {} } = decodeStoredJson(entry.value) as { metadata?: Partial<ObjectMeta> }; // every object has this shape
  return metadata;
}

/** Searching the bytes is far cheaper than decoding every object. A false positive costs only one extra check. */
export function storedBytesInclude(entry: Pick<StoredEntry, 'value'> | undefined, text: string): boolean {
  if (entry === undefined) return false;
  const { buffer, byteOffset, byteLength } = entry.value;
  return Buffer.from(buffer, byteOffset, byteLength).includes(text);
}
