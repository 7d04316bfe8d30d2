import type { KubernetesObject } from '../api/meta.ts';
import { manifestAnnotation } from '../api/names.ts';
import { describeError } from '../base/describe-error.ts';
import type { Diagnostic } from '../documents/document-error.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { removedObjectsPseudoFile } from './inventory.ts';
import type { KindResolver } from './kinds.ts';
import { describeRef, type ObjectRef } from './object-ref.ts';

export interface PruneDeps {
  readonly clusterApi: Pick<ClusterApi, 'delete' | 'get'>;
  readonly kinds: KindResolver;
  /** The prefix of the file name in its objects' annotation. */
  readonly source: string;
  readonly isExemptFromPruning?: (live: KubernetesObject) => boolean;
  /** Called just before each deletion, which it can veto. */
  readonly mayDelete?: ((live: KubernetesObject) => Promise<boolean>) | undefined;
}

export interface PruneResult {
  readonly deleted: ObjectRef[];
  /** Objects that were spared or could not be deleted. They stay in the inventory. */
  readonly remaining: ObjectRef[];
  readonly problems: Diagnostic[];
}

/** Deletes those of the objects whose annotation still names this source. */
export async function pruneObjects(
  deps: PruneDeps,
  refs: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<PruneResult> {
  const pruning: PruneResult = { deleted: [], remaining: [], problems: [] };
  for (const ref of refs) {
    try {
      const fate = await pruneOne(deps, ref, signal);
      if (fate !== undefined) pruning[fate].push(ref);
    } catch (error) {
      signal.throwIfAborted();
      pruning.remaining.push(ref);
      pruning.problems.push({
        file: removedObjectsPseudoFile,
        problem: `deleting ${describeRef(ref)}: ${describeError(error)}`,
      });
    }
  }
  return pruning;
}

/** Returns the source that manages the object, from its annotation. */
export function sourceOf(object: KubernetesObject | undefined): string | undefined {
  return object?.metadata.annotations?.[manifestAnnotation]?.split('/', 1)[0];
}

async function pruneOne(
  { clusterApi, kinds, source, isExemptFromPruning, mayDelete }: PruneDeps,
  ref: ObjectRef,
  signal: AbortSignal,
): Promise<'deleted' | 'remaining' | undefined> {
  const resource = kinds.find(ref);
  // The objects of a kind that no longer exists were deleted with it.
  if (resource === undefined) return undefined;
  const live = await clusterApi.get(resource, ref, signal);
  // The object is not pruned if another source or a user has taken it over.
  if (live === undefined || sourceOf(live) !== source) return undefined;
  if (isExemptFromPruning?.(live) === true || (await mayDelete?.(live)) === false) return 'remaining';
  const { uid } = live.metadata;
  await clusterApi.delete(resource, ref, uid === undefined ? {} : { uid }, signal);
  return 'deleted';
}
