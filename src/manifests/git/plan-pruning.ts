import { configMaps } from '../../api/builtin.ts';
import { inventoryName, parseInventory, inventoryIdOf } from '../../api/declared/inventory.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { isApiError } from '../../api/api-error.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Plan, PlanChange } from '../../api/plan.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { refOf } from '../object-ref.ts';
import { listLaterEffects, type JudgePruning } from '../prune-judge.ts';
import { hasRemovedObjects } from '../prune-objects.ts';
import { applyPlannedObject, type ApplyDeps } from './apply-objects.ts';
import { planChanges } from './plan-changes.ts';
import { sourceAnnotationPrefixOf, type PlannedObject } from './plan-commit.ts';
import type { EnforcedCommit } from './repository-state.ts';

export interface PlanPruningDeps extends ApplyDeps {
  readonly clusterApi: ClusterApi;
  readonly judgePruning: JudgePruning;
}

/** Plans the writes of `sent` and the pruning that follows them. */
export async function planWithPruning(
  deps: PlanPruningDeps,
  repository: GitRepository,
  { plan, kinds, sent }: Pick<EnforcedCommit, 'kinds' | 'plan'> & { readonly sent: readonly PlannedObject[] },
  signal: AbortSignal,
): Promise<Plan> {
  const { accountApi, clusterApi, judgePruning } = deps;
  const applies = sent.map(({ object }): PlanChange => ({ action: 'Apply', object }));
  const before = parseInventory(
    await clusterApi.get(configMaps, inventoryName(inventoryIdOf(repository)), signal),
  );
  const request = {
    source: sourceAnnotationPrefixOf(repository),
    repository,
    kinds,
    before,
    after: plan.inventory,
  };
  if (!hasRemovedObjects(request)) return planChanges(accountApi, applies, signal);
  const judge = await judgePruning({ ...request, pending: await predictObjects(deps, sent, signal) }, signal);
  const deletions = judge.objects
    .filter((object) => judge.findRetention(object) === undefined)
    .map(refOf)
    .map(({ apiVersion, kind, ...metadata }): PlanChange => ({
      action: 'Delete',
      object: { apiVersion, kind, metadata },
    }));
  return listLaterEffects(judge, before).reduce(
    (sum: Plan, { object, effect }) => ({
      ...sum,
      counts: { ...sum.counts, [effect.type]: (sum.counts[effect.type] ?? 0) + 1 },
      objects: [...sum.objects, { ...refOf(object), effects: [effect] }],
    }),
    await planChanges(accountApi, [...applies, ...deletions], signal),
  );
}

/** Returns the objects as they would be stored, because a commit may remove an object together with the last reference to it. */
async function predictObjects(
  deps: ApplyDeps,
  sent: readonly PlannedObject[],
  signal: AbortSignal,
): Promise<readonly KubernetesObject[]> {
  const objects: KubernetesObject[] = [];
  for (const planned of sent) {
    try {
      objects.push((await applyPlannedObject(deps, planned, { isDryRun: true }, signal)).result);
    } catch (error) {
      // It needs another object of the commit, such as its namespace. Without it, more is pruned in the plan than in the sync.
      if (!isApiError(error, 'Forbidden', 'Invalid', 'MethodNotAllowed', 'NotFound')) throw error;
    }
  }
  return objects;
}
