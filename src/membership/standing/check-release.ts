import { type FeatureLevels, findLevelProblem } from '../../api/cluster/feature-level.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { clusters } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { storageKey, storagePrefix } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import type { StoreReader } from '../../consensus/store/store.ts';

const key = storageKey(storagePrefix(musterGroup, clusters.plural), { name: clusterName });

/** Says why this release cannot work with the others; the controllers call such a member Blocked. */
export function createReleaseCheck(
  store: Pick<StoreReader, 'get'>,
  { version, featureLevels }: { readonly version: string; readonly featureLevels: FeatureLevels },
): () => string | undefined {
  const held: { revision: number; problem?: string | undefined } = { revision: 0 };
  return () => {
    const entry = store.get(key);
    if (entry === undefined) return undefined;
    // The API server asks with every request.
    if (held.revision !== entry.revision) {
      const { status } = decodeStoredJson(entry.value) as Cluster; // as it was checked when it was written
      const level = status?.featureLevel;
      const problem = level === undefined ? undefined : findLevelProblem(featureLevels, level);
      held.problem = problem === undefined ? undefined : `its Muster ${version} ${problem}`;
      held.revision = entry.revision;
    }
    return held.problem;
  };
}
