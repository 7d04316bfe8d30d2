import { type FeatureLevels, findLevelProblem } from '../../api/cluster/feature-level.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { clusters } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { storageKey, storagePrefix } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';

const key = storageKey(storagePrefix(musterGroup, clusters.plural), { name: clusterName });

// Memoized, because the API server checks the release on every request.
const decodeStatus = memoize(({ value }: StoredEntry) => ({
  featureLevel: (decodeStoredJson(value) as Cluster).status?.featureLevel, // the Cluster was validated when stored
}));

/** Returns the cluster's feature level from this member's copy of the store, which needs no quorum. */
export function readClusterLevel(store: Pick<StoreReader, 'get'>): number | undefined {
  const entry = store.get(key);
  return entry && decodeStatus(entry).featureLevel;
}

/**
 * Returns a check that gives the reason if this release is incompatible with the cluster. Such a member is shown as
 * Blocked.
 */
export function createReleaseCheck(
  store: Pick<StoreReader, 'get'>,
  { version, featureLevels }: { readonly version: string; readonly featureLevels: FeatureLevels },
): () => string | undefined {
  return () => {
    const level = readClusterLevel(store);
    const problem = level === undefined ? undefined : findLevelProblem(featureLevels, level);
    return problem === undefined ? undefined : `its Muster ${version} ${problem}`;
  };
}
