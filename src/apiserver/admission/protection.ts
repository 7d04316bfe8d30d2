import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { expandInstance } from '../../api/instance/expand-instance.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { instancePrefix, instanceSetPrefix } from '../quota/prefixes.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import type { AdmissionRequest, AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Rejects the deletion of a protected instance, and of its namespace or its InstanceSet. */
export const admitProtection: AdmissionRule = (request, { store }) => {
  const { operation, kind, place } = request;
  if (operation !== 'delete') return undefined;
  const isProtected = listDoomed(request, store).find((instance) => isProtectedFromDeletion(instance, store));
  if (isProtected === undefined) return undefined;
  const { name, namespace = '' } = isProtected.metadata;
  const problem =
    `instance ${namespace}/${name} is protected from deletion; ` +
    'set its spec.security.protectedFromDeletion to false first';
  throw forbiddenWrite(kind, place.name, problem);
};

/** Returns the instances that deleting the object would delete. */
export function listDoomed(
  { kind, place, stored }: Pick<AdmissionRequest, 'kind' | 'place' | 'stored'>,
  store: StoreReader,
): readonly Instance[] {
  const listIn = (namespace = ''): readonly Instance[] => viewStore(store).list(instances, namespace);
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
  const expansion = expandInstance(instance, (name) => viewStore(store).get(profiles, { namespace, name }));
  const { security } = expansion.kind === 'expanded' ? expansion.instance : instance.spec;
  return security?.protectedFromDeletion === true;
}
