import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { listReferencesWithProfiles, pluralOfSource } from '../../api/instance/inputs.ts';
import { membersGroup, systemNamespace } from '../../api/names.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { storedBytesInclude } from '../builtin-controllers/ownership-index.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { Authorizer } from './authorizer.ts';
import { isPathAttributes, type Attributes } from './policy-rule.ts';

const userPrefix = 'system:member:';
const maxReferrers = 50_000;

/**
 * Caches the key of the instance that last justified each read, because every open watch is authorized again every few
 * seconds. The cached instance is still checked each time; only the search for it is saved.
 */
type Referrers = Map<string, string>;

const readVerbs: readonly string[] = ['get', 'list', 'watch'];

/**
 * Also lets a member read, by name, each Secret and ConfigMap that an instance on it, or moving to it, references. This is what
 * Kubernetes' node authorizer does; no role could express it.
 */
export function withMemberSecretAccess(authorizer: Authorizer, store: StoreReader): Authorizer {
  const referrers: Referrers = new Map();
  return {
    ...authorizer,
    decide(user, attributes) {
      const decision = authorizer.decide(user, attributes);
      if (decision.isAllowed || !user.groups.includes(membersGroup)) return decision;
      return isReferencedOn(user.name.slice(userPrefix.length), attributes, store, referrers)
        ? { isAllowed: true, reason: 'an instance on this member references it' }
        : decision;
    },
  };
}

function isReferencedOn(
  member: string,
  attributes: Attributes,
  store: StoreReader,
  referrers: Referrers,
): boolean {
  if (isPathAttributes(attributes)) return false;
  const { verb, group, resource, subresource, namespace, name } = attributes;
  if (!readVerbs.includes(verb) || group !== '' || subresource !== undefined) return false;
  if (namespace === undefined || name === undefined) return false;
  if (resource === pluralOfSource.Secret && namespace === systemNamespace) return false;
  const getProfile = (profile: string): Profile | undefined => {
    const entry = store.get(storageKey(prefixOf(profiles), { namespace, name: profile }));
    return entry && (decodeStoredJson(entry.value) as Profile); // the Profile was validated when stored
  };
  const isReferrer = (entry: StoredEntry | undefined): boolean => {
    // Only the instances that name the member are decoded.
    if (entry === undefined || !storedBytesInclude(entry, JSON.stringify(member))) return false;
    const { spec, status } = decodeStoredJson(entry.value) as Instance; // the Instance was validated when stored
    return (
      [status?.member, status?.move?.to].includes(member) &&
      listReferencesWithProfiles(spec, getProfile).some(
        (reference) => pluralOfSource[reference.kind] === resource && reference.name === name,
      )
    );
  };
  const question = JSON.stringify([member, resource, namespace, name]);
  if (isReferrer(store.get(referrers.get(question) ?? ''))) return true;
  const found = store.range(`${prefixOf(instances)}${namespace}/`).entries.find(isReferrer);
  if (referrers.size >= maxReferrers) referrers.clear();
  if (found !== undefined) referrers.set(question, found.key);
  return found !== undefined;
}
