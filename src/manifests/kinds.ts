import * as builtin from '../api/builtin.ts';
import * as generated from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace } from '../api/names.ts';
import type { Resource } from '../api/resource.ts';
import { isJsonObject } from '../base/json-object.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import type { ObjectRef } from './object-ref.ts';

type AnyResource = Resource<KubernetesObject>;

/** Where the kinds of manifests live in the API; users' own kinds included. */
export interface Kinds {
  find(ref: Pick<ObjectRef, 'apiVersion' | 'kind'>): AnyResource | undefined;
  /** Puts the namespace where the kind needs one and none is said, and takes it away where the kind has none. */
  complete(object: KubernetesObject, namespace?: string): KubernetesObject;
  /** With those that are about to be defined. They take the place of none that there is. */
  including(coming: readonly AnyResource[]): Kinds;
}

const known: readonly AnyResource[] = [...Object.values(builtin), ...Object.values(generated)];

export async function readKinds(
  clusterApi: Pick<ClusterReader, 'list'>,
  signal: AbortSignal,
): Promise<Kinds> {
  const { items } = await clusterApi.list(builtin.customResourceDefinitions, {}, signal);
  return createKinds([...known, ...items.flatMap(listDefined)]);
}

/** What an object serves, if it is a CustomResourceDefinition. Nobody need have checked it yet. */
export function listDefined(object: KubernetesObject & { readonly spec?: unknown }): readonly AnyResource[] {
  if (object.kind !== builtin.customResourceDefinitions.kind || !isJsonObject(object.spec)) return [];
  const { group, names, scope, versions } = object.spec;
  const { kind, plural } = isJsonObject(names) ? names : {};
  if (!isName(group) || !isName(kind) || !isName(plural)) return [];
  return (Array.isArray(versions) ? versions : []).filter(isJsonObject).flatMap(({ name, served }) => {
    if (served !== true || !isName(name)) return [];
    return [{ apiVersion: `${group}/${name}`, kind, plural, namespaced: scope === 'Namespaced' }];
  });
}

/** These go into paths, and each is repeated for every version. */
function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[a-z0-9][a-z0-9.-]{0,252}$/i.test(value);
}

function createKinds(resources: readonly AnyResource[]): Kinds {
  const kinds = new Map(resources.map((resource) => [formatKind(resource), resource]));
  const find: Kinds['find'] = (ref) => kinds.get(formatKind(ref));
  return {
    find,
    complete(object, usual = defaultNamespace) {
      const resource = find(object);
      if (resource === undefined) return object;
      const { namespace = usual, ...metadata } = object.metadata;
      return { ...object, metadata: resource.namespaced ? { ...metadata, namespace } : metadata };
    },
    including: (coming) => createKinds([...coming, ...resources]),
  };
}

export function formatKind({ apiVersion, kind }: Pick<ObjectRef, 'apiVersion' | 'kind'>): string {
  return `${apiVersion}/${kind}`;
}
