import { configMaps } from '../../api/builtin.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import {
  describeCounts,
  effectTypes,
  exceedsSeverity,
  severityOfEffects,
  type EffectType,
  type Plan,
  type PlanChange,
  type PlanSeverity,
} from '../../api/plan.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { inventoryName, parseInventory } from '../inventory.ts';
import { findCachedApplyResult, type ApplyDeps } from './apply-objects.ts';
import { listObjectsToPrune } from './list-objects-to-prune.ts';
import { listLines, longestLine, planChanges } from './plan-changes.ts';
import type { ApprovalHold, EnforcedCommit } from './repository-state.ts';
import { inventoryIdOf } from './stored-commit.ts';

interface HoldDeps extends ApplyDeps {
  readonly clusterApi: ClusterApi;
}

const allowedLevels: Readonly<Record<string, PlanSeverity>> = {
  DataLoss: 'disruption',
  Disruption: 'changes',
};

/** Returns why the commit has to wait for approval, if it does. A commit whose plan cannot be computed waits too. */
export async function findApprovalHold(
  deps: HoldDeps,
  repository: GitRepository,
  next: EnforcedCommit,
  signal: AbortSignal,
): Promise<ApprovalHold | undefined> {
  const { hold = '', approvedCommit } = repository.spec;
  const allowed = allowedLevels[hold];
  const commit = next.stored.content.commit.id;
  if (allowed === undefined || commit === approvedCommit) return undefined;
  try {
    const plan = await requestPlan(deps, repository, next, signal);
    const isHarmful = (type: EffectType): boolean => {
      const level = severityOfEffects([type]);
      return type === 'AtRisk' || (level !== 'failure' && exceedsSeverity(level, allowed));
    };
    if (!effectTypes.some((type) => plan.counts[type] !== undefined && isHarmful(type))) return undefined;
    return { commit, summary: describeCounts(plan.counts), plan: listLines(plan) };
  } catch (error) {
    signal.throwIfAborted();
    return {
      commit,
      summary: sanitizeAndTruncateLine(`its plan cannot be computed: ${describeError(error)}`, longestLine),
    };
  }
}

async function requestPlan(
  deps: HoldDeps,
  repository: GitRepository,
  { plan, kinds }: EnforcedCommit,
  signal: AbortSignal,
): Promise<Plan> {
  const { accountApi, clusterApi } = deps;
  const before = parseInventory(
    await clusterApi.get(configMaps, inventoryName(inventoryIdOf(repository)), signal),
  );
  const pruned = await listObjectsToPrune(
    accountApi,
    { repository, kinds, before, after: plan.inventory },
    signal,
  );
  const sent = plan.objects.filter((planned) => {
    const known = findCachedApplyResult(deps, planned);
    return known === undefined || known.drift !== undefined;
  });
  const changes = [
    ...sent.map(({ object }): PlanChange => ({ action: 'Apply', object })),
    ...pruned.map((object): PlanChange => ({ action: 'Delete', object })),
  ];
  return planChanges(accountApi, changes, signal);
}
