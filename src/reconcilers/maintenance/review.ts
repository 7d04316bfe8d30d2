import { findActiveMove } from '../../api/instance/claim.ts';
import { evaluateQuorum } from '../../api/placement/evacuation.ts';
import { findCondition } from '../../api/conditions.ts';
import type { MaintenanceReview, MaintenanceReviewStatus } from '../../api/generated/maintenance-review.ts';
import type { Member } from '../../api/generated/member.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyOf } from '../../api/resource.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { foreseeFailure, type FailureDeps } from '../healing/foresee-failure.ts';
import { evaluateVotes, listObstacles, type RemovalFacts } from '../member/removal.ts';
import { blocked, settled, type Step } from '../step.ts';
import { isStopMode } from './find-tie.ts';
import { describeEntry, Round, type Entry } from './plan.ts';
import { planMember } from './plan-member.ts';
import { describeBalance, planRebalance, type RebalanceDeps } from './rebalance.ts';

export interface ReviewDeps extends FailureDeps, RebalanceDeps {
  readonly removal: RemovalFacts;
  /** Runs a query as if the member had the given state. */
  readonly supposing: <T>(member: Member, ask: () => T) => T;
  readonly remove: (signal: AbortSignal) => Promise<void>;
}

interface Plan extends Pick<MaintenanceReviewStatus, 'obstacles' | 'quorumProblem'> {
  readonly instances: readonly NonNullable<MaintenanceReviewStatus['instances']>[number][];
  readonly message: string;
}

const shownMax = 1_000;
const keptMs = 600_000;

/** Deletes reviews that their clients left behind. */
export const expiry: Step<MaintenanceReview, Pick<ReviewDeps, 'nowMs' | 'remove'>> = {
  async run({ metadata: { creationTimestamp = '' } }, { nowMs, remove }, signal) {
    if (nowMs() - Date.parse(creationTimestamp) > keptMs) await remove(signal);
    return settled;
  },
};

/** Reports the plan that the controllers would make. It is computed once, because it describes one point in time. */
export const answer: Step<Draft<MaintenanceReview>, ReviewDeps> = {
  condition: readyCondition,
  isBookkeeping: true,
  run({ metadata, spec, status }, deps) {
    const said = findCondition(status, readyCondition);
    if (said?.status === 'True' && said.observedGeneration === metadata.generation)
      return { kind: 'settled', message: said.message };
    const plan = spec.action === 'Rebalance' ? reviewRebalance(deps) : reviewMember(spec, deps);
    if (plan === undefined)
      return blocked('MemberNotFound', `member "${spec.member ?? ''}" does not exist`, true);
    const byAction = Map.groupBy(plan.instances, ({ action }) => action);
    status.instances = plan.instances.slice(0, shownMax);
    status.counts = Object.fromEntries([...byAction].map(([action, those]) => [action, those.length]));
    status.quorumProblem = plan.quorumProblem;
    status.obstacles = plan.obstacles;
    return { kind: 'settled', message: plan.message };
  },
};

function reviewRebalance(deps: ReviewDeps): Plan {
  const message = `${describeBalance(deps)}; rebalancing is ${deps.rebalancing().enabled ? 'on' : 'off'}`;
  return { instances: planRebalance(deps).map(describeEntry), message };
}

function reviewMember(
  { action, member: name = '', mode }: MaintenanceReview['spec'],
  deps: ReviewDeps,
): Plan | undefined {
  const member = deps.getMember(name);
  if (member === undefined) return undefined;
  if (action === 'Fail') return reviewFailure(name, deps);
  if (action === 'Remove') return reviewRemoval(name, deps.removal);
  const evacuated = action === 'Evacuate';
  const supposed = { ...member, spec: { ...member.spec, evacuated, evacuation: { mode } } };
  const entries = deps.supposing(supposed, () => planMember(supposed, deps, new Round(deps), shownMax));
  return {
    instances: entries.map(describeEntry),
    ...(evacuated && { obstacles: listLeftDown(supposed, entries, deps) }),
    quorumProblem: evacuated ? evaluateQuorum(name, deps.listMembers()).problem : undefined,
    message: `instances affected: ${entries.length}`,
  };
}

/** Lists the instances that would stay down. One that is stopped because its evacuation mode requests that is not an obstacle. */
function listLeftDown(member: Member, entries: readonly Entry[], deps: ReviewDeps): string[] {
  const { name } = member.metadata;
  const staying = entries
    .filter(({ action }) => action !== 'Move')
    .filter(({ instance }) => !isStopMode(member.spec.evacuation?.mode ?? deps.modeOf(instance)))
    .map(({ instance, message = '' }) => `${keyOf(instance)} does not leave ${name}: ${message}`);
  const unstarted = deps
    .instancesFrom(name)
    .filter((one) => one.status?.member !== name && isHandedOver(one.status?.move))
    .filter((one) => findActiveMove(one) === undefined && !isDeleting(one.metadata))
    .map((one) => {
      const { message = '' } = findCondition(one.status, readyCondition) ?? {};
      return `${keyOf(one)} has not started on ${one.status?.member ?? ''}: ${message}`;
    });
  return [...staying, ...unstarted].slice(0, shownMax);
}

function reviewFailure(name: string, deps: FailureDeps): Plan {
  const { instances, quorumProblem } = foreseeFailure(name, deps);
  const healed = instances.filter(({ action }) => action === 'Heal').length;
  const quorum = quorumProblem === undefined ? 'quorum is kept' : 'quorum is lost';
  return {
    instances,
    quorumProblem,
    message: `${quorum}; instances healed: ${healed}, down: ${instances.length - healed}`,
  };
}

function reviewRemoval(name: string, facts: RemovalFacts): Plan {
  const quorumProblem = evaluateVotes(name, facts)?.message;
  const obstacles = listObstacles(name, facts).flatMap(({ message }) => message ?? []);
  const instances = facts.instancesOn(name).map((key) => ({ name: key, action: 'Delete' as const }));
  return {
    instances,
    quorumProblem,
    obstacles,
    message: quorumProblem ?? obstacles[0] ?? 'it can leave immediately',
  };
}
