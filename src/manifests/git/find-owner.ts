import { configMaps } from '../../api/builtin.ts';
import {
  inventoryName,
  parseInventory,
  inventoryIdOf,
  parseRepositorySource,
} from '../../api/declared/inventory.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';
import { removedObjectsPseudoFile } from '../inventory.ts';
import { formatRef, refOf } from '../object-ref.ts';
import { sourceOf } from '../source-of.ts';

/** Returns a display name of the other source that manages the object, or undefined if it may be taken over. */
export type FindOtherManagingSource = (
  live: KubernetesObject | undefined,
  signal: AbortSignal,
) => Promise<string | undefined>;

/** The source of a cluster's initial objects, which a repository may take over. */
const seeds = 'default';

/**
 * Two sources that revert one object would fight forever, so the first one keeps it. Caches its reads, so use it for one
 * pass.
 */
export function createOwnerFinder(
  clusterApi: Pick<ClusterReader, 'get'>,
  own: string,
): FindOtherManagingSource {
  const claims = new Map<string, ReadonlySet<string>>();
  return async (live, signal) => {
    const source = sourceOf(live);
    if (live === undefined || source === undefined || source === own || source === seeds) return undefined;
    const place = parseRepositorySource(source);
    if (!claims.has(source)) {
      const repository = place && (await clusterApi.get(gitRepositories, place, signal));
      claims.set(
        source,
        await readClaims(clusterApi, repository ? inventoryIdOf(repository) : source, signal),
      );
    }
    if (claims.get(source)?.has(formatRef(refOf(live))) !== true) return undefined;
    return place === undefined
      ? `the manifests directory ${source}`
      : `GitRepository ${place.namespace}/${place.name}`;
  };
}

async function readClaims(
  clusterApi: Pick<ClusterReader, 'get'>,
  id: string,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  // The ID comes from an annotation, which is untrusted.
  if (!/^[a-z0-9.-]{1,200}$/.test(id)) return new Set();
  const inventory = parseInventory(await clusterApi.get(configMaps, inventoryName(id), signal));
  return new Set(
    [...inventory].flatMap(([file, refs]) => (file === removedObjectsPseudoFile ? [] : refs.map(formatRef))),
  );
}
