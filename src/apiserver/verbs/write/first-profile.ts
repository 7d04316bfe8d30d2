import { musterGroup } from '../../../api/meta.ts';
import { defaultNamespace, defaultProfile } from '../../../api/names.ts';
import type { WriteOperation } from '../../../consensus/store/store.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { immortalNamespaces } from '../../admission/namespace-lifecycle.ts';
import { prepareCreate } from '../../registry/prepare-object.ts';
import { namespacePrefix, storageKey, type ObjectPlace } from '../../registry/storage-key.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { isJsonObject } from '../../../base/json-object.ts';

/**
 * What is stored together with a new namespace: the profile `default`, with the disk and the NIC that the one
 * of the namespace `default` has then. Nobody can come in between, so whoever applies a profile of that name always
 * changes this one.
 */
export function buildFirstProfile(
  { registry, store, clock }: WriteDeps,
  { prefix }: ResourceKind,
  { name: namespace }: ObjectPlace,
): readonly WriteOperation[] {
  const profiles = registry.find(musterGroup, 'v1alpha1', 'profiles');
  if (prefix !== namespacePrefix || profiles === undefined || immortalNamespaces.includes(namespace))
    return [];
  const keyIn = (place: string): string =>
    storageKey(profiles.prefix, { namespace: place, name: defaultProfile });
  const model = store.get(keyIn(defaultNamespace));
  if (model === undefined) return [];
  const { spec } = profiles.codec.decode(model);
  // Only these: its environment may hold what is not meant for others.
  const devices = isJsonObject(spec) ? spec['devices'] : undefined;
  const place = { namespace, name: defaultProfile };
  const input = { metadata: place, spec: devices === undefined ? {} : { devices } };
  const { object } = prepareCreate(profiles, input, place, clock.now());
  return [{ kind: 'put', key: keyIn(namespace), value: profiles.codec.encode(object) }];
}
