import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { sortByPriority, bootsBefore, isWithinBootDelay } from '../../api/instance/boot-sequence.ts';
import { findActiveMove } from '../../api/instance/claim.ts';
import { isStoppedByEvacuation, isHeldForEvacuation } from '../../api/placement/evacuation.ts';
import type { Move } from '../../api/placement/move.ts';
import { keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { KeyedCounters } from '../../base/counts.ts';
import { hasFreeWorker } from '../../base/fair-queue.ts';
import { isDeleting } from '../finalizers.ts';
import { findMovingForwardTarget } from './find-moving-forward-target.ts';
import { isStopMode } from './find-auto-move-blocker.ts';
import { followMove, mustAvoidMember, planInstanceEvacuation } from './leave.ts';
import {
  PassReservations,
  type InstancePlanEntry,
  type MaintenanceDeps,
  type EarlierDecisions,
} from './plan.ts';
import { planReturn } from './return.ts';
import { planStrandedVolumeMove } from './stranded.ts';

// Moves share the member's disk and network, so more at once would only lengthen each instance's downtime.
const movesAtOnce = 8;

interface BootTurn {
  /** All instances that are on the member or were evacuated from it. */
  readonly concerned: readonly Instance[];
  /** The instances that are planned so far, which include all with a higher boot priority. */
  readonly decided: readonly InstancePlanEntry[];
  /** Whether the evacuation stops the instance instead of moving it. */
  readonly isToStop: (instance: Instance) => boolean;
}

/**
 * Plans which instances still have to leave a member or return to it. Depends only on the objects, so any leader can resume.
 */
export function planMember(
  member: Member,
  deps: MaintenanceDeps,
  round = new PassReservations(deps),
  movesMax = movesAtOnce,
): readonly InstancePlanEntry[] {
  const { name } = member.metadata;
  const byName = [...new Set([...deps.instancesOn(name), ...deps.instancesFrom(name)])]
    .filter(({ metadata }) => !isDeleting(metadata))
    .toSorted((a, b) => compareText(keyOf(a), keyOf(b)));
  const concerned = sortByPriority(byName, (one) => deps.bootOf(one).priority);
  const moving = concerned.filter((instance) => findActiveMove(instance) !== undefined);
  const decided: InstancePlanEntry[] = [];
  const isToStop = (instance: Instance): boolean =>
    planInstance(instance, member, deps, { planned: round.planned, isFull: true })?.change !== undefined;
  const admit = (entry: InstancePlanEntry): InstancePlanEntry => {
    const { instance, to } = entry;
    const defer = (message: string): InstancePlanEntry => ({
      ...entry,
      stage: 'waiting',
      change: undefined,
      message,
    });
    if (to !== undefined) round.planned.set(keyOf(instance), to);
    const first = findPredecessor(entry, { concerned, decided, isToStop }, deps);
    if (first !== undefined) return defer(`waiting for ${first.metadata.name}, in boot order`);
    const isUrgent = member.spec.evacuation?.ignoreBudgets === true;
    const peerWait =
      isUrgent || to === undefined ? undefined : findMovingForwardTarget(instance, round.begun, deps);
    if (peerWait !== undefined) return defer(peerWait);
    const spent = isUrgent ? undefined : round.charge(instance);
    if (spent !== undefined) return defer(`waiting for disruption budget ${spent}`);
    if (to === undefined) return entry;
    moving.push(instance);
    round.begun.add(instance);
    return entry;
  };
  for (const instance of concerned) {
    const entry = planInstance(instance, member, deps, {
      planned: round.planned,
      isFull: isFullFor(instance, moving, movesMax),
    });
    if (entry !== undefined) decided.push(entry.stage === 'due' ? admit(entry) : entry);
  }
  const stranded = member.spec.evacuated === true ? deps.listStranded(name) : [];
  return [...decided, ...stranded.map((one) => planStrandedVolumeMove(one, member, deps))];
}

/**
 * Whether the limit of concurrent moves keeps this instance waiting. Other namespaces get spare workers, because a
 * guest can prolong its move.
 */
function isFullFor({ metadata }: Instance, moving: readonly Instance[], movesMax: number): boolean {
  const running = new KeyedCounters();
  for (const one of moving) running.change(one.metadata.namespace ?? '', 1);
  return !hasFreeWorker({ workers: movesMax, spareWorkers: movesMax }, running, metadata.namespace ?? '');
}

function planInstance(
  instance: Instance,
  member: Member,
  deps: MaintenanceDeps,
  turn: EarlierDecisions,
): InstancePlanEntry | undefined {
  // Skip an instance that is already planned: its home may be restored while its current member is evacuated.
  if (turn.planned.has(keyOf(instance)) || !isConcerned(instance, member)) return undefined;
  const move = findActiveMove(instance);
  if (move !== undefined && !isOverruled(move, instance, member)) return followMove(instance, move);
  const isHere = instance.status?.member === member.metadata.name;
  if (mustAvoidMember(instance, member))
    return isHere ? planInstanceEvacuation(instance, member, deps, turn) : undefined;
  // An instance that stayed on the member is released by `planRelease`.
  return isHere ? { instance, action: 'Start', stage: 'underWay' } : planReturn(instance, member, deps, turn);
}

/**
 * Whether the member is evacuated by stopping its instances, which overrides every move away from it, whatever the
 * move's reason.
 */
function isOverruled({ from }: Move, instance: Instance, member: Member): boolean {
  return (
    from === member.metadata.name &&
    mustAvoidMember(instance, member) &&
    isStopMode(member.spec.evacuation?.mode)
  );
}

/** Whether a user's move is taking away an instance that the evacuation has stopped and no longer handles. */
function leavesByItself(instance: Instance): boolean {
  return isStoppedByEvacuation(instance) && findActiveMove(instance)?.reason === 'Requested';
}

function isConcerned(instance: Instance, member: Member): boolean {
  const { evacuation, member: host, move } = instance.status ?? {};
  const { name } = member.metadata;
  if (mustAvoidMember(instance, member))
    return host === name ? !leavesByItself(instance) : move?.from === name;
  return evacuation?.from === name && (move === undefined || move.to === name || move.from === name);
}

/** Returns the instance that a due move or stop has to wait for. Moves go by descending boot priority, stops by ascending. */
function findPredecessor(
  { instance, action }: InstancePlanEntry,
  { concerned, decided, isToStop }: BootTurn,
  { bootOf, nowMs }: Pick<MaintenanceDeps, 'bootOf' | 'nowMs'>,
): Instance | undefined {
  if (action === 'Stop' || action === 'Save')
    return concerned.find(
      (other) =>
        bootsBefore(instance, other, bootOf) &&
        !isStoppedByEvacuation(other) &&
        (isHeldForEvacuation(other) || isToStop(other)),
    );
  if (action !== 'Move') return undefined;
  const moving = decided.filter((entry) => entry.action === 'Move').map((entry) => entry.instance);
  return (
    moving.find((other) => bootsBefore(other, instance, bootOf)) ??
    concerned.find(
      (other) => bootsBefore(other, instance, bootOf) && isWithinBootDelay(other, bootOf, nowMs()),
    )
  );
}
