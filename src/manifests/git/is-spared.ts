import type { GitRepository } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';

const pruneAnnotation = 'muster.dev/prune';
/** Kinds with data that no commit can restore, and kinds whose deletion cascades to those. */
const dataKinds = new Set([
  ...['Instance', 'InstanceSet', 'StorageVolume', 'Snapshot', 'Image'],
  ...['StoragePool', 'Member', 'Namespace', 'CustomResourceDefinition'],
]);

/** Whether an object that was removed from the directory is kept instead of pruned. */
export function isSpared(
  { prune = 'KeepData' }: Pick<GitRepository['spec'], 'prune'>,
  { kind, metadata }: KubernetesObject,
): boolean {
  const desired = metadata.annotations?.[pruneAnnotation];
  // Any other value spares the object, so that a typo cannot delete it.
  if (desired !== undefined) return desired !== 'always';
  return prune === 'Nothing' || (prune === 'KeepData' && dataKinds.has(kind));
}
