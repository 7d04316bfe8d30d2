import type { ConditionText } from '../../api/conditions.ts';
import { memberSettings } from '../../api/defaults.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { describeUncopiedVolume } from '../../api/healing/standby.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { keyOf } from '../../api/resource.ts';
import {
  findQuorumLossReason,
  predictFailure,
  type FailurePrediction,
  type FailureDeps,
  type PredictedOutcome,
} from './predict-failure.ts';

/** The failure of one member, or of all members of one failure domain. */
export interface FailureScenario {
  readonly scope: 'FailureDomain' | 'Member';
  readonly name: string;
  readonly members: readonly string[];
}

/** An instance or a set with `spec.mustSurvive`. */
export interface Workload {
  readonly object: Instance | InstanceSet;
  /** The instance itself, or the replicas of the set. */
  readonly instances: readonly Instance[];
}

export function listFailureScenarios(members: readonly Member[]): readonly FailureScenario[] {
  const namesOf = (some: readonly Member[]) => some.map(({ metadata }) => metadata.name).toSorted();
  const domains = Map.groupBy(members, ({ spec }) => memberSettings(spec).failureDomain);
  return [
    ...namesOf(members).map((name): FailureScenario => ({ scope: 'Member', name, members: [name] })),
    ...[...domains].map(([name, own]): FailureScenario => ({
      scope: 'FailureDomain',
      name,
      members: namesOf(own),
    })),
  ];
}

export function mustSurviveScenario({ object }: Workload, { scope }: FailureScenario): boolean {
  return scope === 'Member' || object.spec.mustSurvive?.loss === 'FailureDomain';
}

/** Returns why the workload would not survive the failure, or undefined. The text names no object of another namespace. */
export function findSurvivalProblem(
  { object, instances }: Workload,
  { fates }: Pick<FailurePrediction, 'fates'>,
): string | undefined {
  const placed = instances.filter(({ status }) => status?.member !== undefined);
  const down = placed.filter((one) => !survives(one, fates.get(keyOf(one))));
  const why = down[0] && fates.get(keyOf(down[0]))?.message;
  if (!isInstanceSet(object)) return placed.length === 0 ? 'it has no member yet' : why;
  const { minReplicas = 1 } = object.spec.mustSurvive ?? {};
  const left = placed.filter((one) => shouldRun(one) && !down.includes(one)).length;
  if (left >= minReplicas) return undefined;
  return `${left} of the ${minReplicas} required replicas would be left${down[0] ? `; ${down[0].metadata.name}: ${why}` : ''}`;
}

function survives({ status }: Instance, fate: PredictedOutcome | undefined): boolean {
  if (fate?.action === 'Down') return false;
  return fate?.disk !== 'Standby' || describeUncopiedVolume(status?.standby?.copy) === undefined;
}

/** Returns the condition `Survivable` of each workload. `pause` lets the member do other work between two losses. */
export async function evaluateSurvival(
  workloads: readonly Workload[],
  deps: FailureDeps,
  pause: () => Promise<unknown>,
): Promise<ReadonlyMap<Workload, ConditionText>> {
  const verdicts = new Map<Workload, ConditionText>();
  const refuse = (workload: Workload, message: string) =>
    verdicts.set(workload, { status: 'False', reason: 'WouldNotSurvive', message });
  for (const workload of workloads) {
    const why = findSurvivalProblem(workload, { fates: new Map() });
    if (why !== undefined) refuse(workload, why);
  }
  for (const loss of listFailureScenarios(deps.listMembers())) {
    const open = workloads.filter((one) => !verdicts.has(one) && mustSurviveScenario(one, loss));
    if (!mayAffect(loss, open, deps)) continue;
    const failure = predictFailure(loss.members, deps);
    const what = `${loss.scope === 'Member' ? 'member' : 'failure domain'} ${loss.name}`;
    for (const workload of open) {
      const why = findSurvivalProblem(workload, failure);
      if (why !== undefined) refuse(workload, `if ${what} fails: ${why}`);
    }
    await pause();
  }
  const affirm = ({ object }: Workload): ConditionText => {
    const what = object.spec.mustSurvive?.loss === 'FailureDomain' ? 'failure domain' : 'member';
    return { status: 'True', reason: 'WouldSurvive', message: `it survives the loss of any ${what}` };
  };
  return new Map(workloads.map((one) => [one, verdicts.get(one) ?? affirm(one)]));
}

/** Whether the failure could affect any workload. A cheap check that avoids simulating the placement of a member's instances. */
function mayAffect(
  { members: lost }: FailureScenario,
  workloads: readonly Workload[],
  deps: FailureDeps,
): boolean {
  if (workloads.length === 0) return false;
  const members = deps.listMembers();
  const away = new Set([...lost, ...members.filter(isMemberOffline).map(({ metadata }) => metadata.name)]);
  return (
    workloads.some(({ instances }) => instances.some(({ status }) => lost.includes(status?.member ?? ''))) ||
    (findQuorumLossReason(lost, members) ?? deps.findStorageLoss(away)) !== undefined
  );
}

export function isInstanceSet(object: Instance | InstanceSet): object is InstanceSet {
  return 'template' in object.spec;
}
