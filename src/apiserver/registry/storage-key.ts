import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';

/** Every object of a kind lies below its prefix: `/registry/<group or core>/<plural>/[<namespace>/]<name>`. */
export function storagePrefix(group: string, plural: string): string {
  return `/registry/${group === '' ? 'core' : group}/${plural}/`;
}

export function prefixOf({ apiVersion, plural }: Resource<KubernetesObject>): string {
  return storagePrefix(apiVersion.replace(/\/?[^/]*$/, ''), plural);
}

export const namespacePrefix = storagePrefix('', 'namespaces');
export const eventPrefix = storagePrefix('', 'events');
export const definitionPrefix = storagePrefix('apiextensions.k8s.io', 'customresourcedefinitions');

export interface NamespacedName {
  readonly namespace?: string | undefined;
  readonly name: string;
}

export function storageKey(prefix: string, { namespace, name }: NamespacedName): string {
  return namespace === undefined ? prefix + name : `${prefix}${namespace}/${name}`;
}
