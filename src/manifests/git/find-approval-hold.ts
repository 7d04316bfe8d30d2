import type { GitRepository } from '../../api/generated/git-repository.ts';
import { describeCounts, effectTypes, losesData, severityOfEffects, type Plan } from '../../api/plan.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { findCachedApplyResult } from './apply-objects.ts';
import { listEffects, listLines, longestLine } from './plan-changes.ts';
import { planWithPruning, type PlanPruningDeps } from './plan-pruning.ts';
import type { ApprovalHold, EnforcedCommit } from './repository-state.ts';

/** By default only a loss waits, because a held commit also delays the revocations in it. */
function needsApproval(plan: Plan, hold: GitRepository['spec']['hold']): boolean {
  if (hold === undefined) return losesData(plan);
  if (hold === 'DataLoss') return losesData(plan) || plan.counts.AtRisk !== undefined;
  return effectTypes.some(
    (type) =>
      plan.counts[type] !== undefined && ['data-loss', 'disruption'].includes(severityOfEffects([type])),
  );
}

/** Returns why the commit has to wait for approval, if it does. A commit whose plan cannot be computed waits too. */
export async function findApprovalHold(
  deps: PlanPruningDeps,
  repository: GitRepository,
  next: EnforcedCommit,
  signal: AbortSignal,
): Promise<ApprovalHold | undefined> {
  const { hold, approvedCommit } = repository.spec;
  const commit = next.stored.content.commit.id;
  if (hold === 'None' || commit === approvedCommit) return undefined;
  try {
    const plan = await requestPlan(deps, repository, next, signal);
    if (!needsApproval(plan, hold)) return undefined;
    return {
      commit,
      summary: describeCounts(plan.counts),
      plan: listLines(plan),
      effects: listEffects(plan),
    };
  } catch (error) {
    signal.throwIfAborted();
    return {
      commit,
      summary: sanitizeAndTruncateLine(`its plan cannot be computed: ${describeError(error)}`, longestLine),
    };
  }
}

function requestPlan(
  deps: PlanPruningDeps,
  repository: GitRepository,
  { plan, kinds }: EnforcedCommit,
  signal: AbortSignal,
): Promise<Plan> {
  const sent = plan.objects.filter((planned) => {
    const known = findCachedApplyResult(deps, planned);
    return known === undefined || known.drift !== undefined;
  });
  return planWithPruning(deps, repository, { plan, kinds, sent }, signal);
}
