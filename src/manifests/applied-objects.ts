import { isDeepStrictEqual } from 'node:util';
import type { KubernetesObject } from '../api/meta.ts';
import { keyOf, type Resource } from '../api/resource.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import { formatKind } from './kinds.ts';

/**
 * The objects that a directory has applied, keyed by `formatRef`. An object is applied again only if its manifest
 * or the live object changed.
 */
export type AppliedObjects = Map<string, AppliedObject>;

export interface AppliedObject {
  readonly resource: Resource<KubernetesObject>;
  readonly file: string;
  readonly object: KubernetesObject;
  /** The live object's resourceVersion after the apply. Undefined for an initial (`seed`) object that a user has deleted. */
  readonly resourceVersion: string | undefined;
}

/** Below this number of objects, single reads cost less than a list that may hold thousands of other objects. */
const fewestToList = 20;

export function isApplied(
  known: AppliedObject | undefined,
  desired: Pick<AppliedObject, 'file' | 'object'>,
): boolean {
  return known?.file === desired.file && isDeepStrictEqual(known.object, desired.object);
}

/** Forgets the objects that were written or deleted since they were applied. */
export async function invalidateChangedObjects(
  clusterApi: Pick<ClusterReader, 'get' | 'list'>,
  applied: AppliedObjects,
  signal: AbortSignal,
): Promise<void> {
  const groups = Map.groupBy(
    applied,
    ([, { resource, object }]) => `${formatKind(resource)} ${object.metadata.namespace}`,
  );
  for (const group of groups.values()) {
    // If the objects cannot be read, such as after their kind was deleted, the apply reports why.
    const versions = await readVersions(
      clusterApi,
      group.map(([, one]) => one),
      signal,
    ).catch(() => undefined);
    signal.throwIfAborted();
    for (const [key, { object, resourceVersion }] of group)
      if (versions === undefined || versions.get(keyOf(object)) !== resourceVersion) applied.delete(key);
  }
}

async function readVersions(
  clusterApi: Pick<ClusterReader, 'get' | 'list'>,
  group: readonly AppliedObject[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string | undefined>> {
  const versions = new Map<string, string | undefined>();
  const many = group.length >= fewestToList ? group[0] : undefined;
  if (many === undefined) {
    for (const { resource, object } of group)
      versions.set(
        keyOf(object),
        (await clusterApi.get(resource, object.metadata, signal))?.metadata.resourceVersion,
      );
    return versions;
  }
  const { namespace } = many.object.metadata;
  const { items } = await clusterApi.list(
    many.resource,
    namespace === undefined ? {} : { namespace },
    signal,
  );
  return new Map(items.map((item) => [keyOf(item), item.metadata.resourceVersion]));
}
