import type { Instance } from '../../api/generated/instance.ts';
import { networkPorts } from '../../api/generated/resources.ts';
import type { ObjectMeta } from '../../api/meta.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { isProtectedFromDeletion } from '../admission/protection.ts';
import type { DependentObject } from '../http/exchange.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { storedKinds } from '../registry/kind-registry.ts';
import { metadataOf } from '../registry/metadata-of.ts';

/** The kinds that are left out of the list, because they are numerous and hold no user data. */
const unlisted = new Set(['events', networkPorts.plural]);

/**
 * Returns what the garbage collector will delete after this owner, directly or through other dependents. They are audited with
 * the owner's DELETE request, because the deleting user is no longer known when they are collected.
 */
export function listDependents(
  { ownership, registry, store }: Pick<WriteDeps, 'ownership' | 'registry' | 'store'>,
  { namespace, uid = '' }: ObjectMeta,
): readonly DependentObject[] {
  const kinds = [...storedKinds(registry)].filter(({ served }) => !unlisted.has(served.plural));
  const deleted = new Set([uid]);
  const dependents: DependentObject[] = [];
  // The loop also visits the UIDs that it adds, and so finds indirect dependents.
  for (const owner of deleted)
    for (const key of ownership?.dependentsOf(owner) ?? []) {
      const kind = kinds.find(({ prefix }) => key.startsWith(prefix));
      const entry = store.get(key);
      if (kind === undefined || entry === undefined) continue;
      const object = kind.codec.decode(entry);
      const metadata = metadataOf(object);
      if (namespace !== undefined && metadata.namespace !== namespace) continue;
      if (deleted.has(metadata.uid ?? '') || metadata.deletionTimestamp !== undefined) continue;
      if (metadata.ownerReferences?.every((one) => deleted.has(one.uid)) !== true) continue;
      if (kind.prefix === instancePrefix && isProtectedFromDeletion(object as unknown as Instance, store))
        continue; // stored as an Instance
      deleted.add(metadata.uid ?? '');
      const { group, version, plural: resource } = kind.served;
      dependents.push({ group, version, resource, namespace: metadata.namespace, name: metadata.name });
    }
  return dependents;
}
