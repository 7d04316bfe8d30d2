import type { KubernetesObject } from '../api/meta.ts';
import { controllerComponent } from '../api/names.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import { commit, type Commit } from '../runtime/commit.ts';

/** `commit` with the field manager of the controllers. */
export function commitDraft<T extends KubernetesObject>(
  clusterApi: Pick<ClusterWriter, 'mergePatch'>,
  change: Omit<Commit<T>, 'fieldManager'>,
  signal: AbortSignal,
): Promise<T> {
  return commit(clusterApi, { ...change, fieldManager: controllerComponent }, signal);
}
