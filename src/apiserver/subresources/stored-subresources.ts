import type { ResourceVerb } from '../http/request-info.ts';
import { metaTypes } from '../openapi/schema-names.ts';
import type { ServedKind } from '../schema/served-kind.ts';

/**
 * A subresource that is stored with an object or derived from it. Discovery and OpenAPI read this description, and
 * `dispatch` routes the requests.
 */
export interface StoredSubresource {
  readonly name: string;
  readonly verbs: readonly ResourceVerb[];
  /** The kind that is sent and returned, if it is not the object itself. */
  readonly document?: SubresourceDocument;
  isOf(kind: ServedKind): boolean;
}

export interface SubresourceDocument {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** The name of its schema in OpenAPI. */
  readonly schemaName: string;
}

export const scaleDocument: SubresourceDocument = {
  group: 'autoscaling',
  version: 'v1',
  kind: 'Scale',
  schemaName: metaTypes.scale,
};
export const tokenDocument: SubresourceDocument = {
  group: 'authentication.k8s.io',
  version: 'v1',
  kind: 'TokenRequest',
  schemaName: metaTypes.tokenRequest,
};
export const evictionDocument: SubresourceDocument = {
  group: 'policy',
  version: 'v1',
  kind: 'Eviction',
  schemaName: metaTypes.eviction,
};
export const certificateDocument: SubresourceDocument = {
  group: 'muster.dev',
  version: 'v1alpha1',
  kind: 'CertificateRequest',
  schemaName: metaTypes.certificateRequest,
};

const storedSubresources: readonly StoredSubresource[] = [
  /** The controllers' reports. A write to it changes nothing else. */
  {
    name: 'status',
    verbs: ['get', 'patch', 'update'],
    isOf: ({ statusSubresource }) => statusSubresource,
  },
  /** The number of replicas, in the same form for every kind. */
  {
    name: 'scale',
    verbs: ['get', 'patch', 'update'],
    document: scaleDocument,
    isOf: ({ scaleSubresource }) => scaleSubresource !== undefined,
  },
  /** The only way to change a namespace's `spec.finalizers`. Emptying them lets the namespace be deleted. */
  {
    name: 'finalize',
    verbs: ['update'],
    isOf: ({ builtIn, group, plural }) => builtIn && group === '' && plural === 'namespaces',
  },
  {
    name: 'token',
    verbs: ['create'],
    document: tokenDocument,
    isOf: ({ builtIn, group, plural }) => builtIn && group === '' && plural === 'serviceaccounts',
  },
  {
    name: 'certificate',
    verbs: ['create'],
    document: certificateDocument,
    isOf: ({ group, plural }) => group === 'muster.dev' && plural === 'identities',
  },
  {
    name: 'eviction',
    verbs: ['create'],
    document: evictionDocument,
    isOf: ({ builtIn, group, plural }) => builtIn && group === '' && plural === 'pods',
  },
  /** The name and address by which the other members know a member. */
  {
    name: 'peer',
    verbs: ['patch'],
    isOf: ({ group, plural }) => group === 'muster.dev' && plural === 'members',
  },
];

export function subresourcesOf(kind: ServedKind): readonly StoredSubresource[] {
  return storedSubresources.filter((subresource) => subresource.isOf(kind));
}

export function isStoredSubresource(name: string): boolean {
  return storedSubresources.some((subresource) => subresource.name === name);
}
