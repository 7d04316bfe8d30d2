import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { expandInstance } from '../../api/instance/expand-instance.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { instancePrefix, instanceSetPrefix, profilePrefix } from '../quota/prefixes.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { AdmissionRequest, AdmissionRule } from './admission-rule.ts';

/** An instance that is protected from deletion stays, and with it its namespace and its set. */
export const admitProtection: AdmissionRule = (request, { store }) => {
  const { operation, kind, place } = request;
  if (operation !== 'delete') return undefined;
  const instances = listDoomed(request, store);
  const isProtected = instances.find((instance) => isProtectedFromDeletion(instance, store));
  if (isProtected === undefined) return undefined;
  const { name, namespace = '' } = isProtected.metadata;
  const problem =
    `instance ${namespace}/${name} is protected from deletion; ` +
    'set its spec.security.protectedFromDeletion to false first';
  throw forbiddenWrite(kind, place.name, problem);
};

/** The instances that go if the object is deleted. */
function listDoomed({ kind, place, stored }: AdmissionRequest, store: StoreReader): readonly Instance[] {
  const listIn = (namespace = ''): readonly Instance[] =>
    store
      .range(`${instancePrefix}${namespace}/`)
      .entries.map(({ value }) => decodeStoredJson(value) as Instance); // validated when written
  switch (kind.prefix) {
    case instancePrefix:
      return [stored as unknown as Instance]; // validated when written
    case namespacePrefix:
      return listIn(place.name);
    case instanceSetPrefix:
      return listIn(place.namespace).filter((instance) => findOwningSet(instance)?.name === place.name);
    default:
      return [];
  }
}

export function isProtectedFromDeletion(instance: Instance, store: StoreReader): boolean {
  const { deletionTimestamp, namespace = '' } = instance.metadata;
  if (deletionTimestamp !== undefined) return false;
  const expansion = expandInstance(instance, (name) => {
    const entry = store.get(`${profilePrefix}${namespace}/${name}`);
    return entry === undefined ? undefined : (decodeStoredJson(entry.value) as Profile); // -- validated when written
  });
  const { security } = expansion.kind === 'expanded' ? expansion.instance : instance.spec;
  return security?.protectedFromDeletion === true;
}
