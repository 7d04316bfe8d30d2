// The API refuses a command's write that one of Muster's syncs would undo. A command with several writes asks first, so that
// it is not refused halfway. Any other refusal is left to the real write, which may depend on the earlier ones.
import { declaredElsewhereCause, findCause } from '../api/declared/refusals.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { manifestAnnotation } from '../api/names.ts';
import type { Resource } from '../api/resource.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';

export interface PlannedWrite {
  readonly resource: Resource<KubernetesObject>;
  readonly object: KubernetesObject;
  /** A merge patch. Absent for a deletion. */
  readonly patch?: object;
  /** As in the real deletion, because the dry run's Warning says whether it can be undone. */
  readonly purge?: boolean | undefined;
}

/** Throws the refusal of the first write that a sync would undo. Changes nothing. */
export async function checkNotDeclared(
  clusterApi: Pick<ClusterWriter, 'delete' | 'mergePatch'>,
  writes: readonly PlannedWrite[],
  signal: AbortSignal,
): Promise<void> {
  for (const { resource, object, patch, purge } of writes) {
    const { metadata } = object;
    if (metadata.annotations?.[manifestAnnotation] === undefined) continue;
    const trial =
      patch === undefined
        ? clusterApi.delete(resource, metadata, { isDryRun: true, purge }, signal)
        : clusterApi.mergePatch(resource, metadata, patch, { isDryRun: true }, signal);
    await trial.catch((error: unknown) => {
      if (findCause(error, declaredElsewhereCause) !== undefined) throw error;
    });
  }
}
