import * as builtIn from '../../src/api/builtin.ts';
import * as generated from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';

export type AnyResource = Resource<KubernetesObject>;

/** The kinds of this release. User-defined kinds are found by discovery. */
export const knownResources: readonly AnyResource[] = [
  ...Object.values(generated),
  ...Object.values(builtIn),
];

export function findKnownResource(of: {
  readonly apiVersion?: string | undefined;
  readonly kind?: string | undefined;
}): AnyResource | undefined {
  return knownResources.find(({ apiVersion, kind }) => kind === of.kind && apiVersion === of.apiVersion);
}

export function groupOf({ apiVersion }: Pick<AnyResource, 'apiVersion'>): string {
  return apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
}

/** Adds the group for a user-defined kind, which may share its plural with another kind that kubectl would pick instead. */
export function nameForKubectl(resource: AnyResource): string {
  const group = findKnownResource(resource) === undefined ? groupOf(resource) : '';
  return group === '' ? resource.plural : `${resource.plural}.${group}`;
}

export function isSameResource(a: AnyResource, b: AnyResource): boolean {
  return a.plural === b.plural && a.apiVersion === b.apiVersion;
}

/** Names an object of any kind. */
export interface Reference {
  readonly resource: AnyResource;
  readonly name: string;
  readonly namespace?: string;
}

/** The namespace is omitted for a cluster-scoped kind. */
export function refer(resource: AnyResource, name: string, namespace?: string): Reference {
  return { resource, name, ...(resource.namespaced && namespace !== undefined ? { namespace } : {}) };
}

export function referTo(resource: AnyResource, { metadata }: KubernetesObject): Reference {
  return refer(resource, metadata.name, metadata.namespace);
}

export function identify({ resource, name, namespace = '' }: Reference): string {
  return `${resource.kind}/${namespace}/${name}`;
}
