import type { Identity } from '../../api/generated/identity.ts';
import { clusterLinks, identities } from '../../api/generated/resources.ts';
import { linkUserName } from '../../api/link/link.ts';
import { mastersGroup } from '../../api/names.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import { type User, authenticatedGroup } from './user.ts';

export interface Identities {
  /** Returns the user if an Identity with that name and uid exists. */
  find(name: string, uid: string): User | undefined;
}

/** Certificates of an Identity are good for as long as the object is there; its groups count as they are now. */
export function createIdentities(store: StoreReader): Identities {
  return {
    find(name, uid) {
      const identity = viewStore(store).get(identities, { name });
      if (identity?.metadata.uid !== uid || identity.metadata.deletionTimestamp !== undefined)
        return undefined;
      return { name, uid, groups: [...groupsOf(identity), authenticatedGroup] };
    },
  };
}

/** The groups of each login, and of each link by which another cluster logs in, by the name of the user. */
export function listLogins(store: StoreReader): ReadonlyMap<string, readonly string[]> {
  const { list } = viewStore(store);
  return new Map([
    ...list(identities).map((one) => [one.metadata.name, groupsOf(one)] as const),
    ...list(clusterLinks).map((one) => [linkUserName(one.metadata.name), groupsOf(one)] as const),
  ]);
}

export function groupsOf({ spec }: { readonly spec?: unknown }): readonly string[] {
  const { groups = [] } = (spec ?? {}) as Identity['spec']; // the schema has checked it
  const own = (group: string): boolean => group.startsWith('system:') && group !== mastersGroup;
  // The schema refuses them; nobody becomes a member or a controller through an object all the same.
  return groups.filter((group) => !own(group));
}
