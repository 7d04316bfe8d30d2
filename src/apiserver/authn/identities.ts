import type { Identity } from '../../api/generated/identity.ts';
import { linkUserName } from '../../api/link/link.ts';
import { mastersGroup } from '../../api/names.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { type User, authenticatedGroup } from './user.ts';

const prefix = storagePrefix('muster.dev', 'identities');

export interface Identities {
  /** Returns the user if an Identity with that name and uid exists. */
  find(name: string, uid: string): User | undefined;
}

/** Certificates of an Identity are good for as long as the object is there; its groups count as they are now. */
export function createIdentities(store: StoreReader): Identities {
  return {
    find(name, uid) {
      const entry = store.get(prefix + name);
      if (entry === undefined) return undefined;
      const object = decodeStoredJson(entry.value) as JsonObject;
      const metadata = metadataOf(object);
      if (metadata.uid !== uid || metadata.deletionTimestamp !== undefined) return undefined;
      return { name, uid, groups: [...groupsOf(object), authenticatedGroup] };
    },
  };
}

/** The groups of each login, and of each link by which another cluster logs in, by the name of the user. */
export function listLogins(store: StoreReader): ReadonlyMap<string, readonly string[]> {
  const list = (below: string, nameUser: (name: string) => string) =>
    store.range(below).entries.map(({ value }) => {
      const object = decodeStoredJson(value) as JsonObject;
      return [nameUser(metadataOf(object).name), groupsOf(object)] as const;
    });
  return new Map([
    ...list(prefix, String),
    ...list(storagePrefix('muster.dev', 'clusterlinks'), linkUserName),
  ]);
}

export function groupsOf({ spec }: JsonObject): readonly string[] {
  const { groups = [] } = (spec ?? {}) as Identity['spec']; // the schema has checked it
  const own = (group: string): boolean => group.startsWith('system:') && group !== mastersGroup;
  // The schema refuses them; nobody becomes a member or a controller through an object all the same.
  return groups.filter((group) => !own(group));
}
