import type { Identity } from '../../api/generated/identity.ts';
import { clusterLinks, identities } from '../../api/generated/resources.ts';
import { linkUserName } from '../../api/link/link.ts';
import { mastersGroup } from '../../api/names.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import { type User, authenticatedGroup } from './user.ts';

export interface IdentityCache {
  /** Returns the user if an Identity with that name and uid exists. */
  find(name: string, uid: string): User | undefined;
}

/** An Identity's certificates are valid while the object exists, and grant its current groups. */
export function createIdentityCache(store: StoreReader): IdentityCache {
  return {
    find(name, uid) {
      const identity = viewStore(store).get(identities, { name });
      if (identity?.metadata.uid !== uid || identity.metadata.deletionTimestamp !== undefined)
        return undefined;
      return { name, uid, groups: [...groupsOf(identity), authenticatedGroup] };
    },
  };
}

/** Returns the groups of each Identity and each ClusterLink, by user name. */
export function listGroupsByUser(store: StoreReader): ReadonlyMap<string, readonly string[]> {
  const { list } = viewStore(store);
  return new Map([
    ...list(identities).map((one) => [one.metadata.name, groupsOf(one)] as const),
    ...list(clusterLinks).map((one) => [linkUserName(one.metadata.name), groupsOf(one)] as const),
  ]);
}

export function groupsOf({ spec }: { readonly spec?: unknown }): readonly string[] {
  const { groups = [] } = (spec ?? {}) as Identity['spec']; // the Identity's schema guarantees this shape
  const own = (group: string): boolean => group.startsWith('system:') && group !== mastersGroup;
  // The schema already rejects these groups. This is a second guard against becoming a member or controller through an
  // object.
  return groups.filter((group) => !own(group));
}
