import type { KubernetesObject } from '../api/meta.ts';
import { describeError } from '../base/describe-error.ts';
import type { Diagnostic } from '../documents/document-error.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { removedObjectsPseudoFile } from './inventory.ts';
import { describeRef, formatRef, refOf, type ObjectRef } from './object-ref.ts';
import { listRemovedObjects } from './plan-directory.ts';
import type { JudgePruning, PruneJudge, PruneRequest, Retention } from './prune-judge.ts';

export interface PruneDeps {
  readonly clusterApi: Pick<ClusterApi, 'delete' | 'mergePatch'>;
  readonly judgePruning: JudgePruning;
  /** Called just before each deletion, which it can veto. */
  readonly mayDelete?: ((live: KubernetesObject) => Promise<boolean>) | undefined;
}

export interface LeftOver {
  readonly ref: ObjectRef;
  readonly retention: Retention;
}

export interface PruneResult {
  readonly deleted: ObjectRef[];
  /** Objects that were kept or could not be deleted. They stay in the inventory. */
  readonly remaining: LeftOver[];
  readonly problems: Diagnostic[];
}

/** Deletes the objects that have left the manifests, as far as the judge allows. A failure keeps only what that object relies on. */
export async function pruneObjects(
  deps: PruneDeps,
  request: PruneRequest,
  signal: AbortSignal,
): Promise<PruneResult> {
  const pruning: PruneResult = { deleted: [], remaining: [], problems: [] };
  if (!hasRemovedObjects(request)) return pruning;
  const judge = await deps.judgePruning(request, signal);
  for (const live of judge.objects) {
    const ref = refOf(live);
    let retention = judge.findRetention(live) ?? findWait(judge, live);
    const noteFailure = (error: unknown): string => {
      signal.throwIfAborted();
      const problem = `deleting ${describeRef(ref)}: ${describeError(error)}`;
      pruning.problems.push({ file: removedObjectsPseudoFile, problem });
      return 'its deletion has failed';
    };
    const resource = request.kinds.find(live);
    if (retention?.patch !== undefined && resource !== undefined)
      await deps.clusterApi.mergePatch(resource, ref, retention.patch, {}, signal).catch(noteFailure);
    if (retention === undefined) {
      const failure = await remove(deps, request, live, signal).catch(noteFailure);
      retention = failure === undefined ? undefined : { reason: 'NotDeleted', describe: () => failure };
      if (retention !== undefined) judge.keep(live, retention);
    }
    if (retention === undefined) pruning.deleted.push(ref);
    else pruning.remaining.push({ ref, retention });
  }
  return pruning;
}

export function hasRemovedObjects({ before, after }: Pick<PruneRequest, 'after' | 'before'>): boolean {
  return listRemovedObjects(before, new Set([...after.values()].flat().map(formatRef))).length > 0;
}

/** Whether an object only waits for another's deletion, so that the next pass should follow soon. */
export function isWaiting({ remaining }: PruneResult): boolean {
  return remaining.some(({ retention }) => retention.reason === 'Waiting');
}

function findWait(judge: PruneJudge, live: KubernetesObject): Retention | undefined {
  const other = judge.findBlocker(live);
  return other && { reason: 'Waiting', other, describe: (name) => `it is deleted once ${name} is gone` };
}

/** Returns why the object was not deleted. */
async function remove(
  { clusterApi, mayDelete }: PruneDeps,
  { kinds }: PruneRequest,
  live: KubernetesObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  if ((await mayDelete?.(live)) === false) return 'its deletion is withheld, because it may erase data';
  const resource = kinds.find(live);
  const { uid } = live.metadata;
  if (resource !== undefined)
    await clusterApi.delete(resource, refOf(live), uid === undefined ? {} : { uid }, signal);
  return undefined;
}
