import { configMaps } from '../../api/builtin.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';
import { inventoryName, parseInventory, vanishedFile } from '../inventory.ts';
import { formatRef, refOf } from '../object-ref.ts';
import { sourceOf } from '../prune-objects.ts';
import { inventoryIdOf } from './stored-commit.ts';

/** Who else keeps an object applied, for people; nothing where it is free to be taken. */
export type FindOwner = (
  live: KubernetesObject | undefined,
  signal: AbortSignal,
) => Promise<string | undefined>;

/** The objects that a cluster starts with are there to be changed. */
const seeds = 'default';

/** Two that put the same object back would never end: whoever had it first keeps it. Remembers what it has read, so it is for one pass. */
export function createOwnerFinder(clusterApi: Pick<ClusterReader, 'get'>, own: string): FindOwner {
  const claims = new Map<string, ReadonlySet<string>>();
  return async (live, signal) => {
    const source = sourceOf(live);
    if (live === undefined || source === undefined || source === own || source === seeds) return undefined;
    const place = parseSource(source);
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

/** The repository that `nameSource` has named; undefined for a directory. */
function parseSource(source: string): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace, name] = /^git:([a-z0-9-]+):([a-z0-9][a-z0-9.-]*)$/.exec(source) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}

async function readClaims(
  clusterApi: Pick<ClusterReader, 'get'>,
  id: string,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  // An annotation is anybody's text.
  if (!/^[a-z0-9.-]{1,200}$/.test(id)) return new Set();
  const inventory = parseInventory(await clusterApi.get(configMaps, inventoryName(id), signal));
  return new Set(
    [...inventory].flatMap(([file, refs]) => (file === vanishedFile ? [] : refs.map(formatRef))),
  );
}
