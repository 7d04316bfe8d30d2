import type { Instance } from '../../api/generated/instance.ts';
import { networkPorts } from '../../api/generated/resources.ts';
import type { ObjectMeta } from '../../api/meta.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { isProtectedFromDeletion } from '../admission/protection.ts';
import { mentions } from '../builtin-controllers/ownership-index.ts';
import type { Dependent } from '../http/exchange.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { storedKinds } from '../registry/kind-registry.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';

/** There are many of these, and they hold nothing of a user's. */
const unlisted = new Set(['events', networkPorts.plural]);

/** Memoized, because every audited deletion checks all objects of its namespace. */
const listOwners = memoize((entry: StoredEntry): readonly string[] => {
  if (!mentions(entry, '"ownerReferences":[')) return [];
  const { ownerReferences = [], deletionTimestamp } = metadataOf(decodeStoredJson(entry.value) as JsonObject); // validated when written
  return deletionTimestamp === undefined ? ownerReferences.map(({ uid }) => uid) : [];
});

/**
 * Returns what the garbage collector deletes after this owner, directly or through other dependents. By then nothing records
 * who deleted the owner, so they are logged with that request.
 */
export function listDependents(
  { registry, store }: Pick<WriteDeps, 'registry' | 'store'>,
  { namespace, uid = '' }: ObjectMeta,
): readonly Dependent[] {
  const owned = [...storedKinds(registry)]
    .filter(({ served }) => !unlisted.has(served.plural) && (served.namespaced || namespace === undefined))
    .flatMap((kind) =>
      store
        .range(kind.prefix + (namespace === undefined ? '' : `${namespace}/`))
        .entries.filter((entry) => listOwners(entry).length > 0)
        .map((entry) => ({ kind, entry })),
    );
  const byOwner = Map.groupBy(
    owned.flatMap((one) => listOwners(one.entry).map((owner) => ({ ...one, owner }))),
    ({ owner }) => owner,
  );
  const deleted = new Set([uid]);
  const dependents: Dependent[] = [];
  // The loop also visits the UIDs that it adds.
  for (const owner of deleted)
    for (const { kind, entry } of byOwner.get(owner) ?? []) {
      const object = kind.codec.decode(entry);
      const metadata = metadataOf(object);
      if (deleted.has(metadata.uid ?? '') || !listOwners(entry).every((one) => deleted.has(one))) continue;
      if (kind.prefix === instancePrefix && isProtectedFromDeletion(object as unknown as Instance, store))
        continue; // stored as an Instance
      deleted.add(metadata.uid ?? '');
      const { group, version, plural: resource } = kind.served;
      dependents.push({ group, version, resource, namespace: metadata.namespace, name: metadata.name });
    }
  return dependents;
}
