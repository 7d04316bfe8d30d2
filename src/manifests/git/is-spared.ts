import type { GitRepository } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';

const pruneAnnotation = 'muster.dev/prune';
/** What no commit can bring back, and what takes such things along. */
const dataKinds = new Set([
  ...['Instance', 'InstanceSet', 'StorageVolume', 'Snapshot', 'Image'],
  ...['StoragePool', 'Member', 'Namespace', 'CustomResourceDefinition'],
]);

/** Whether an object that has left the directory stays all the same. */
export function isSpared(
  { prune = 'KeepData' }: Pick<GitRepository['spec'], 'prune'>,
  { kind, metadata }: KubernetesObject,
): boolean {
  const desired = metadata.annotations?.[pruneAnnotation];
  // A word that is misspelt must not cost the object.
  if (desired !== undefined) return desired !== 'always';
  return prune === 'Nothing' || (prune === 'KeepData' && dataKinds.has(kind));
}
