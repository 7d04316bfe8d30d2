import { findActiveMove } from '../../api/instance/claim.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { evaluateQuorum } from '../../api/placement/evacuation.ts';
import { findCondition } from '../../api/conditions.ts';
import type { MaintenanceReview, MaintenanceReviewStatus } from '../../api/generated/maintenance-review.ts';
import type { Member } from '../../api/generated/member.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyOf, keyInNamespaceOf } from '../../api/resource.ts';
import { withoutTenantText } from '../../api/tenant-text.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { predictFailure, type FailureDeps } from '../healing/predict-failure.ts';
import { findQuorumRemovalBlocker, listObstacles, type RemovalFacts } from '../member/removal.ts';
import { planGroupRepair } from '../placementgroup/plan-repair.ts';
import type { BackupIndex } from '../recovery/choose-backup.ts';
import { blocked, settled, type Step } from '../step.ts';
import { isStopMode } from './find-auto-move-blocker.ts';
import { describeEntry, PassReservations, type InstancePlanEntry } from './plan.ts';
import { planMember } from './plan-member.ts';
import { describeBalance, planRebalance, type RebalanceDeps } from './rebalance.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import {
  type FailureScenario,
  type Workload,
  mustSurviveScenario,
  findSurvivalProblem,
  listFailureScenarios,
} from '../healing/survival.ts';

export interface ReviewDeps extends FailureDeps, RebalanceDeps {
  readonly removal: RemovalFacts;
  readonly listInstances: () => readonly Instance[];
  readonly listForwards: () => readonly NetworkForward[];
  readonly listWorkloads: () => readonly Workload[];
  /** Runs a query as if the member had the given state. */
  readonly supposing: <T>(member: Member, ask: () => T) => T;
  readonly readBackups: (signal: AbortSignal) => Promise<BackupIndex>;
  readonly isDeclared: (signal: AbortSignal) => Promise<boolean>;
  readonly remove: (signal: AbortSignal) => Promise<void>;
}

interface Plan extends Pick<MaintenanceReviewStatus, 'loss' | 'obstacles' | 'quorumProblem'> {
  readonly instances: readonly NonNullable<MaintenanceReviewStatus['instances']>[number][];
  readonly message: string;
}

const shownMax = 1_000;
const keptMs = 600_000;

/** Deletes reviews that their clients left behind. A declared one stays, because its manifest would create it again. */
export const reviewExpiryStep: Step<
  MaintenanceReview,
  Pick<ReviewDeps, 'isDeclared' | 'nowMs' | 'remove'>
> = {
  async run({ metadata: { creationTimestamp = '' } }, { isDeclared, nowMs, remove }, signal) {
    if (nowMs() - Date.parse(creationTimestamp) > keptMs && !(await isDeclared(signal))) await remove(signal);
    return settled;
  },
};

/** Reports the plan that the controllers would make. It is computed once, because it describes one point in time. */
export const computeReviewPlanStep: Step<Draft<MaintenanceReview>, ReviewDeps> = {
  condition: readyCondition,
  isBookkeeping: true,
  async run({ metadata, spec, status }, deps, signal) {
    const said = findCondition(status, readyCondition);
    if (said?.status === 'True' && said.observedGeneration === metadata.generation)
      return { kind: 'settled', message: said.message };
    const backups = spec.action === 'Fail' ? await deps.readBackups(signal) : undefined;
    const plan = spec.action === 'Rebalance' ? reviewRebalance(deps) : reviewMember(spec, deps, backups);
    if (plan === undefined)
      return spec.failureDomain === undefined
        ? blocked('MemberNotFound', `member "${spec.member ?? ''}" does not exist`, true)
        : blocked('MemberNotFound', `no member is in failure domain "${spec.failureDomain}"`, true);
    const byAction = Map.groupBy(plan.instances, ({ action }) => action);
    status.instances = plan.instances.slice(0, shownMax);
    status.counts = Object.fromEntries([...byAction].map(([action, those]) => [action, those.length]));
    status.quorumProblem = plan.quorumProblem;
    status.obstacles = plan.obstacles;
    status.loss = plan.loss;
    return { kind: 'settled', message: plan.message };
  },
};

/** Lists the repairs of all placement groups first. Those that no move advances now are obstacles. */
function reviewRebalance(deps: ReviewDeps): Plan {
  const message = `${describeBalance(deps)}; rebalancing is ${deps.rebalancing().enabled ? 'on' : 'off'}`;
  const round = new PassReservations(deps);
  const entries: InstancePlanEntry[] = [];
  const obstacles: string[] = [];
  for (const group of deps.listGroups().filter(({ metadata }) => !isDeleting(metadata))) {
    const repair = planGroupRepair(group, deps, round);
    if (repair === undefined) continue;
    entries.push(...repair.entries);
    const obstacle = repair.entries.length === 0 ? repair.message : repair.obstacle;
    if (obstacle !== undefined)
      obstacles.push(`placement group ${keyOf(group)}: ${repair.violation.message}; ${obstacle}`);
  }
  return {
    instances: [...entries, ...planRebalance(deps, round)].map(describeEntry),
    ...(obstacles.length > 0 && { obstacles: obstacles.slice(0, shownMax) }),
    message:
      entries.length === 0 ? message : `${message}; "muster cluster balance --repair" makes the repairs`,
  };
}

function reviewMember(
  { action, failureDomain, member: name = '', mode }: MaintenanceReview['spec'],
  deps: ReviewDeps,
  backups: BackupIndex | undefined,
): Plan | undefined {
  if (action === 'Fail') {
    const [scope, wanted] = failureDomain === undefined ? ['Member', name] : ['FailureDomain', failureDomain];
    const loss = listFailureScenarios(deps.listMembers()).find(
      (one) => one.scope === scope && one.name === wanted,
    );
    return loss && reviewFailure(loss, deps, backups);
  }
  const member = deps.getMember(name);
  if (member === undefined) return undefined;
  if (action === 'Remove') return reviewRemoval(name, deps.removal);
  const evacuated = action === 'Evacuate';
  const supposed = { ...member, spec: { ...member.spec, evacuated, evacuation: { mode } } };
  const entries = deps.supposing(supposed, () =>
    planMember(supposed, deps, new PassReservations(deps), shownMax),
  );
  return {
    instances: entries.map((entry) =>
      describeEntry({ ...entry, message: describeOutage(entry, deps) ?? entry.message }),
    ),
    ...(evacuated && { obstacles: listLeftDown(supposed, entries, deps) }),
    quorumProblem: evacuated ? evaluateQuorum(name, deps.listMembers()).problem : undefined,
    message: `instances affected: ${entries.length}`,
  };
}

function describeOutage(
  { action, instance, message }: InstancePlanEntry,
  deps: ReviewDeps,
): string | undefined {
  const blocker = action !== 'Stay' && shouldRun(instance) ? deps.startBlockerOf(instance) : undefined;
  return blocker && [`it would stay down once it stops: ${blocker.message}`, message ?? []].flat().join('; ');
}

/** Lists the instances that would stay down. One that is stopped because its evacuation mode requests that is not an obstacle. */
function listLeftDown(member: Member, entries: readonly InstancePlanEntry[], deps: ReviewDeps): string[] {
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
      return `${keyOf(one)} has not started on ${one.status?.member ?? ''}: ${withoutTenantText(message)}`;
    });
  const unstartable = entries.flatMap((entry) => {
    const outage = entry.action === 'Move' ? describeOutage(entry, deps) : undefined;
    return outage === undefined ? [] : `${keyOf(entry.instance)}: ${outage}`;
  });
  return [...staying, ...unstarted, ...unstartable].slice(0, shownMax);
}

function reviewFailure(loss: FailureScenario, deps: ReviewDeps, backups: BackupIndex | undefined): Plan {
  const { fates, quorumProblem } = predictFailure(loss.members, deps, backups);
  const instances = [...fates.values()];
  const isLeftEmpty = (forward: NetworkForward): boolean =>
    (forward.status?.targets ?? []).length > 0 &&
    forward.status?.targets?.every(
      ({ instance }) => fates.get(keyInNamespaceOf(forward, instance))?.action === 'Down',
    ) === true;
  const unmet = deps
    .listWorkloads()
    .filter((one) => mustSurviveScenario(one, loss) && findSurvivalProblem(one, { fates }) !== undefined);
  const healed = instances.filter(({ action }) => action === 'Heal').length;
  const quorum = quorumProblem === undefined ? 'quorum is kept' : 'quorum is lost';
  return {
    instances,
    quorumProblem,
    loss: {
      members: [...loss.members],
      keepRunning: deps
        .listInstances()
        .filter((one) => one.status?.state === 'Running' && !fates.has(keyOf(one))).length,
      outages: instances.filter(({ action, stopped }) => action === 'Down' && stopped !== true).length,
      forwards: deps.listForwards().filter(isLeftEmpty).map(keyOf).slice(0, shownMax),
      unmet: unmet.map(({ object }) => `${object.kind} ${keyOf(object)}`).slice(0, shownMax),
    },
    message: `${quorum}; instances healed: ${healed}, down: ${instances.length - healed}`,
  };
}

function reviewRemoval(name: string, facts: RemovalFacts): Plan {
  const quorumProblem = findQuorumRemovalBlocker(name, facts)?.message;
  const obstacles = listObstacles(name, facts).flatMap(({ message }) => message ?? []);
  const instances = facts.instancesOn(name).map((key) => ({ name: key, action: 'Delete' as const }));
  return {
    instances,
    quorumProblem,
    obstacles,
    message: quorumProblem ?? obstacles[0] ?? 'it can leave immediately',
  };
}
