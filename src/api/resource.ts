import type { KubernetesObject } from './meta.ts';
import { defaultNamespace } from './names.ts';

/** The API location of a kind. `T` is the object's type, used only by the compiler. */
export interface Resource<T extends KubernetesObject> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
  readonly __object?: T;
}

/** Names one object; `namespace` is absent for cluster-scoped kinds. */
export interface ObjectName {
  readonly name: string;
  readonly namespace?: string;
}

/** `namespace/name`, or `name` for cluster-scoped kinds: the form of work-queue keys. */
export function formatKey({ name, namespace }: ObjectName): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

export function parseKey(key: string): ObjectName {
  const slash = key.indexOf('/');
  return slash < 0 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}

export function keyOf(object: KubernetesObject): string {
  return formatKey(object.metadata);
}

/** Returns the key of the object called `name` in the given object's namespace. */
export function keyInNamespaceOf(
  { metadata: { namespace = defaultNamespace } }: Pick<KubernetesObject, 'metadata'>,
  name: string,
): string {
  return formatKey({ namespace, name });
}

/** Returns the path of an object, or of the collection if no name is given. Without a namespace, it covers all namespaces. */
export function resourcePath<T extends KubernetesObject>(
  { apiVersion, plural, namespaced }: Resource<T>,
  { name, namespace }: { readonly name?: string; readonly namespace?: string },
): string {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const scope = namespaced && namespace !== undefined ? `/namespaces/${encodeURIComponent(namespace)}` : '';
  const last = name === undefined ? '' : `/${encodeURIComponent(name)}`;
  return `${root}${scope}/${plural}${last}`;
}
