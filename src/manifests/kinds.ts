import { admissionPolicies, admissionPolicyBindings } from '../api/access/admission-policy.ts';
import * as builtin from '../api/builtin.ts';
import * as generated from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace } from '../api/names.ts';
import type { Resource } from '../api/resource.ts';
import { isJsonObject } from '../base/json-object.ts';
import { findClosestWord } from '../base/suggest-valid-values.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import type { ObjectRef } from './object-ref.ts';

type AnyResource = Resource<KubernetesObject>;

/** Resolves the kinds of manifests to API resources, including users' own kinds. */
export interface KindResolver {
  find(ref: Pick<ObjectRef, 'apiVersion' | 'kind'>): AnyResource | undefined;
  /** Returns each version of each kind. */
  list(): readonly AnyResource[];
  /** Adds the default namespace to a namespaced object, and removes the namespace from a cluster-scoped one. */
  complete(object: KubernetesObject, namespace?: string): KubernetesObject;
  /** Returns `; did you mean …?` for a kind that is near a known one, else an empty string. */
  suggest(ref: Pick<ObjectRef, 'apiVersion' | 'kind'>): string;
  /** Adds kinds that are about to be defined, without replacing existing ones. */
  including(coming: readonly AnyResource[]): KindResolver;
}

const known: readonly AnyResource[] = [
  ...Object.values(builtin),
  ...Object.values(generated),
  admissionPolicies,
  admissionPolicyBindings,
];

/** A CustomResourceDefinition, which need not have been validated. */
export type KindDefinition = KubernetesObject & { readonly spec?: unknown };

export async function readDefinitions(
  clusterApi: Pick<ClusterReader, 'list'>,
  signal: AbortSignal,
): Promise<readonly KindDefinition[]> {
  return (await clusterApi.list(builtin.customResourceDefinitions, {}, signal)).items;
}

export function listKinds(definitions: readonly KindDefinition[]): KindResolver {
  return createKinds([...known, ...definitions.flatMap(listKindsOfCrd)]);
}

/** Returns the kinds that a CustomResourceDefinition serves; none for another object. It need not have been validated. */
export function listKindsOfCrd(object: KindDefinition): readonly AnyResource[] {
  if (object.kind !== builtin.customResourceDefinitions.kind || !isJsonObject(object.spec)) return [];
  const { group, names, scope, versions } = object.spec;
  const { kind, plural } = isJsonObject(names) ? names : {};
  if (!isName(group) || !isName(kind) || !isName(plural)) return [];
  return (Array.isArray(versions) ? versions : []).filter(isJsonObject).flatMap(({ name, served }) => {
    if (served !== true || !isName(name)) return [];
    return [{ apiVersion: `${group}/${name}`, kind, plural, namespaced: scope === 'Namespaced' }];
  });
}

/** The length is limited because these names go into paths, and each is repeated for every version. */
function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[a-z0-9][a-z0-9.-]{0,252}$/i.test(value);
}

function createKinds(resources: readonly AnyResource[]): KindResolver {
  const kinds = new Map(resources.map((resource) => [formatKind(resource), resource]));
  const find: KindResolver['find'] = (ref) => kinds.get(formatKind(ref));
  return {
    find,
    list: () => [...kinds.values()],
    complete(object, usual = defaultNamespace) {
      const resource = find(object);
      if (resource === undefined) return object;
      const { namespace = usual, ...metadata } = object.metadata;
      return { ...object, metadata: resource.namespaced ? { ...metadata, namespace } : metadata };
    },
    suggest({ apiVersion, kind }) {
      const meant = findClosestWord(
        kind,
        resources.map((one) => one.kind),
      );
      const resource = resources.findLast((one) => one.kind === meant);
      if (resource === undefined) return '';
      return `; did you mean ${resource.kind}${resource.apiVersion === apiVersion ? '' : ` in ${resource.apiVersion}`}?`;
    },
    including: (coming) => createKinds([...coming, ...resources]),
  };
}

export function formatKind({ apiVersion, kind }: Pick<ObjectRef, 'apiVersion' | 'kind'>): string {
  return `${apiVersion}/${kind}`;
}
