import { createHash } from 'node:crypto';
import { type SubresourceDocument, subresourcesOf } from '../subresources/stored-subresources.ts';
import { isReview } from '../reviews/serve-access-review.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { StreamedSubresource } from '../subresources/streamed-subresource.ts';

/** One discovery entry: a resource or a subresource. */
export interface DiscoveredResource {
  /** The plural, or `plural/subresource`. */
  readonly name: string;
  readonly singularName: string;
  readonly namespaced: boolean;
  readonly kind: string;
  /** Set if the kind is in another group than the resource. */
  readonly group?: string;
  readonly version?: string;
  readonly verbs: readonly string[];
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  /** Changes with the storage version. Storage migrators watch it. */
  readonly storageVersionHash?: string;
}

export interface DiscoveredVersion {
  readonly group: string;
  readonly version: string;
  readonly kinds: readonly DiscoveredKind[];
}

export interface DiscoveredKind extends DiscoveredResource {
  readonly subresources: readonly DiscoveredResource[];
}

const readVerbs = ['get', 'list', 'watch'];
const storedVerbs = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'];

/** All versions in the order of the registry: the first of each group is the preferred one. */
export function discoverVersions(
  all: readonly ResourceKind[],
  subresources: readonly StreamedSubresource[],
): readonly DiscoveredVersion[] {
  const versions = Map.groupBy(all, ({ apiVersion }) => apiVersion);
  return [...versions.values()].flatMap((kinds) => {
    const served = kinds[0]?.served;
    if (served === undefined) return [];
    const discovered = kinds.map((kind) => discoverKind(kind, subresources));
    return [{ group: served.group, version: served.version, kinds: discovered }];
  });
}

function discoverKind(kind: ResourceKind, subresources: readonly StreamedSubresource[]): DiscoveredKind {
  const { plural, singular, namespaced, kind: name, shortNames, categories, group } = kind.served;
  const describe = (
    subresource: string,
    verbs: readonly string[],
    document?: SubresourceDocument,
  ): DiscoveredResource => ({
    name: `${plural}/${subresource}`,
    singularName: '',
    namespaced,
    ...(document === undefined ? {} : { group: document.group, version: document.version }),
    kind: document?.kind ?? name,
    verbs,
  });
  const others = subresources.filter((candidate) => candidate.group === group && candidate.plural === plural);
  return {
    name: plural,
    singularName: singular,
    namespaced,
    kind: name,
    verbs: verbsOf(kind),
    ...(shortNames.length === 0 ? {} : { shortNames }),
    ...(categories.length === 0 ? {} : { categories }),
    ...(isReview(kind) ? {} : { storageVersionHash: hashStorageVersion(kind) }),
    subresources: [
      ...subresourcesOf(kind.served).map((stored) => describe(stored.name, stored.verbs, stored.document)),
      ...others.map((other) => describe(other.name, other.verbs)),
    ],
  };
}

function verbsOf(kind: ResourceKind): readonly string[] {
  const { isAbsent = false, view } = kind.served;
  if (isReview(kind)) return ['create'];
  if (view?.isMeasured === true) return ['get', 'list'];
  if (view?.canPatch === true) return [...readVerbs, 'patch'];
  return isAbsent || view !== undefined ? readVerbs : storedVerbs;
}

/** Computes the same hash as Kubernetes does for the same version. */
function hashStorageVersion({ storedApiVersion, served }: ResourceKind): string {
  const groupVersion = storedApiVersion.includes('/') ? storedApiVersion : `/${storedApiVersion}`;
  const hash = createHash('sha256').update(`${groupVersion}/${served.kind}`).digest();
  return hash.subarray(0, 8).toString('base64');
}
