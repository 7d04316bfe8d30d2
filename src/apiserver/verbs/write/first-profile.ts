import { musterGroup } from '../../../api/meta.ts';
import { defaultNamespace, defaultProfile } from '../../../api/names.ts';
import type { WriteOperation } from '../../../consensus/store/store.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { immortalNamespaces } from '../../admission/namespace-lifecycle.ts';
import { prepareCreate } from '../../registry/prepare-object.ts';
import { namespacePrefix, storageKey, type NamespacedName } from '../../registry/storage-key.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { isJsonObject } from '../../../base/json-object.ts';

/**
 * Returns the write that gives a new namespace its profile `default`, with the devices of the one in namespace `default`. It
 * is in the namespace's transaction, so a client that applies that profile never races with its creation.
 */
export function buildDefaultProfileWrite(
  { registry, store, clock }: WriteDeps,
  { prefix }: ResourceKind,
  { name: namespace }: NamespacedName,
): readonly WriteOperation[] {
  const profiles = registry.find(musterGroup, 'v1alpha1', 'profiles');
  if (prefix !== namespacePrefix || profiles === undefined || immortalNamespaces.includes(namespace))
    return [];
  const keyIn = (place: string): string =>
    storageKey(profiles.prefix, { namespace: place, name: defaultProfile });
  const model = store.get(keyIn(defaultNamespace));
  if (model === undefined) return [];
  const { spec } = profiles.codec.decode(model);
  // Copy only the devices, because the profile's environment may hold values that are not meant for other namespaces.
  const devices = isJsonObject(spec) ? spec['devices'] : undefined;
  const place = { namespace, name: defaultProfile };
  const input = { metadata: place, spec: devices === undefined ? {} : { devices } };
  const { object } = prepareCreate(profiles, input, place, clock.now());
  return [{ kind: 'put', key: keyIn(namespace), value: profiles.codec.encode(object) }];
}
