import type { GitRepository } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';
import type { Inventory } from '../inventory.ts';
import type { KindResolver } from '../kinds.ts';
import { formatRef, type ObjectRef } from '../object-ref.ts';
import { listRemovedObjects } from '../plan-directory.ts';
import { pruneObjects, type PruneDeps, type PruneResult } from '../prune-objects.ts';
import { sourceAnnotationPrefixOf } from './plan-commit.ts';

interface InventoryChange extends Pick<PruneDeps, 'mayDelete'> {
  readonly repository: GitRepository;
  readonly kinds: KindResolver;
  readonly before: Inventory;
  readonly after: Inventory;
}

const pruneAnnotation = 'muster.dev/prune';
/** Kinds with data that no commit can restore, and kinds whose deletion cascades to those. */
const dataKinds = new Set([
  ...['Instance', 'InstanceSet', 'StorageVolume', 'Snapshot', 'Image'],
  ...['StoragePool', 'Member', 'Namespace', 'CustomResourceDefinition'],
]);

/** Deletes the objects that have left the repository, as far as its `spec.prune` allows. */
export function pruneRepository(
  clusterApi: PruneDeps['clusterApi'],
  { repository, kinds, before, after, mayDelete }: InventoryChange,
  signal: AbortSignal,
): Promise<PruneResult> {
  const vanished = listRemovedObjects(before, new Set([...after.values()].flat().map(formatRef)));
  const spares = (live: KubernetesObject): boolean => isExemptFromPruning(repository.spec, live);
  return pruneObjects(
    {
      clusterApi,
      kinds,
      source: sourceAnnotationPrefixOf(repository),
      isExemptFromPruning: spares,
      mayDelete,
    },
    vanished,
    signal,
  );
}

/** Returns what `pruneRepository` would delete. Throws if an object cannot be read, because it might be among them. */
export async function listObjectsToPrune(
  reader: Pick<ClusterReader, 'get'>,
  change: InventoryChange,
  signal: AbortSignal,
): Promise<readonly KubernetesObject[]> {
  const clusterApi: PruneDeps['clusterApi'] = {
    get: (resource, name) => reader.get(resource, name, signal),
    delete: () => Promise.resolve(),
  };
  const { deleted, problems } = await pruneRepository(clusterApi, change, signal);
  if (problems[0] !== undefined) throw new Error(problems[0].problem);
  return deleted.map(({ apiVersion, kind, ...metadata }: ObjectRef) => ({ apiVersion, kind, metadata }));
}

/** Whether an object that was removed from the directory is kept instead of pruned. */
export function isExemptFromPruning(
  { prune = 'KeepData' }: Pick<GitRepository['spec'], 'prune'>,
  { kind, metadata }: KubernetesObject,
): boolean {
  const desired = metadata.annotations?.[pruneAnnotation];
  // Any other value spares the object, so that a typo cannot delete it.
  if (desired !== undefined) return desired !== 'always';
  return prune === 'Nothing' || (prune === 'KeepData' && dataKinds.has(kind));
}
