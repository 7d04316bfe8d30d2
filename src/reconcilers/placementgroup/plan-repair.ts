import { isMemberFailing, memberStateOf } from '../../api/cluster/member-state.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { findActiveMove } from '../../api/instance/claim.ts';
import { isReady } from '../../api/instance/is-ready.ts';
import { isStoppedByEvacuation } from '../../api/placement/evacuation.ts';
import { isRequestedAfter } from '../../api/placement/group-repair.ts';
import { keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { findMovingForwardTarget } from '../maintenance/find-moving-forward-target.ts';
import { mustAvoidMember } from '../maintenance/leave.ts';
import { PassReservations, type InstancePlanEntry } from '../maintenance/plan.ts';
import { buildRebalanceMove, findRebalanceBlocker, type RebalanceDeps } from '../maintenance/rebalance.ts';
import { planReturn } from '../maintenance/return.ts';
import { findGroupViolation, unitOf, type GroupViolation } from './find-violation.ts';

export interface GroupRepair {
  readonly violation: GroupViolation;
  /** `waiting` ends by itself or with a disruption budget; `impossible` needs a user's change or more capacity. */
  readonly state: 'impossible' | 'moving' | 'waiting';
  readonly message: string;
  /** Why the violation would remain after the moves. */
  readonly obstacle?: string | undefined;
  /** The moves that remain. At most one is due, so that a repair never restarts a whole service at once. */
  readonly entries: readonly InstancePlanEntry[];
}

interface Targets {
  readonly moves: ReadonlyMap<Instance, string>;
  /** Why an instance that should move cannot. */
  readonly obstacle?: string | undefined;
}

interface Search {
  readonly group: PlacementGroup;
  readonly deps: RebalanceDeps;
  readonly planned: ReadonlyMap<string, string>;
}

// These limit a search, because each instance is checked against all members.
const looksMax = 200;
const homesMax = 8;
const retryFailedMoveMs = 300_000;

/** Plans the moves that bring a strict group back to its policy. Returns undefined if it needs none. */
export function planGroupRepair(
  group: PlacementGroup,
  deps: RebalanceDeps,
  round = new PassReservations(deps),
): GroupRepair | undefined {
  if (group.spec.rigor !== 'strict') return undefined;
  const instances = deps.instancesOfGroup(group);
  const violation = findGroupViolation(group.spec, instances, deps.getMember);
  if (violation === undefined) return undefined;
  const earlier = findEarlierWork(instances, deps);
  if (earlier !== undefined) return { violation, ...earlier, entries: [] };
  const search = { group, deps, planned: round.planned };
  const { moves, obstacle } =
    group.spec.policy === 'spread' ? spreadOut(violation, search) : gather(violation, search);
  if (moves.size === 0) return { violation, state: 'impossible', message: obstacle ?? '', entries: [] };
  const remaining = moves.size < violation.excess ? obstacle : undefined;
  return { violation, obstacle: remaining, ...startOneMove(moves, search, round) };
}

/** Returns the move, evacuation or return that takes the group's instances one by one, and so passes through a violation. */
export function findPassingCause(instances: readonly Instance[], deps: RebalanceDeps): string | undefined {
  for (const instance of instances) {
    const { name } = instance.metadata;
    const move = findActiveMove(instance);
    if (move !== undefined) return `${name} is moving to ${move.to}`;
    const host = deps.getMember(instance.status?.member ?? '');
    if (host !== undefined && mustAvoidMember(instance, host)) {
      if (isStoppedByEvacuation(instance)) continue;
      return `${name} has yet to leave ${host.metadata.name}`;
    }
    const home = deps.getMember(instance.status?.evacuation?.from ?? '');
    if (home === undefined || home === host || mustAvoidMember(instance, home)) continue;
    if (planReturn(instance, home, deps, { planned: new Map(), isFull: false }).action === 'Move')
      return `${name} has yet to return to ${home.metadata.name}`;
  }
  return undefined;
}

/** Returns what a repair must not interfere with. */
function findEarlierWork(
  instances: readonly Instance[],
  deps: RebalanceDeps,
): Pick<GroupRepair, 'message' | 'state'> | undefined {
  const passing = findPassingCause(instances, deps);
  if (passing !== undefined) return { state: 'moving', message: passing };
  for (const instance of instances) {
    const { metadata, status } = instance;
    const host = deps.getMember(status?.member ?? '');
    if (host === undefined) continue;
    const place = `${metadata.name} is on ${host.metadata.name}`;
    if (isMemberFailing(host))
      return { state: 'impossible', message: `${place}, which is ${memberStateOf(host).state}` };
    if (mustAvoidMember(instance, host))
      return { state: 'impossible', message: `${place}, which is evacuated` };
    if (status?.observedGeneration !== metadata.generation)
      return {
        state: 'waiting',
        message: `${metadata.name} has a change that its member has not reported on yet`,
      };
    // Whatever keeps it down there could take down the next one too.
    if (wasRebalanced(instance) && !isReady(instance))
      return { state: 'waiting', message: `${metadata.name} has not become Ready since its move` };
  }
  return undefined;
}

function wasRebalanced({ status: { move, lastMove, member } = {} }: Instance): boolean {
  return move !== undefined || (lastMove?.reason === 'Rebalance' && lastMove.to === member);
}

/** Each move uses an empty unit, so even some of the moves are an improvement. */
function spreadOut({ units }: GroupViolation, search: Search): Targets {
  const taken = new Set(units.map(({ name }) => name));
  const moves = new Map<Instance, string>();
  let obstacle: string | undefined;
  let looks = 0;
  for (const { instances } of units) {
    let remaining = instances.length;
    for (const instance of sortByCost(instances)) {
      if (remaining === 1 || looks++ >= looksMax) break;
      const target = findTarget(instance, (unit) => !taken.has(unit), moves, search);
      if (target.member === undefined) {
        obstacle ??= target.obstacle;
        continue;
      }
      moves.set(instance, target.member);
      taken.add(unitOf(search.group.spec, target.member, search.deps.getMember));
      remaining -= 1;
    }
  }
  return { moves, obstacle };
}

/** Takes the fullest unit to which all other instances can move. Some of the moves would gain nothing, and could go in circles. */
function gather({ units }: GroupViolation, search: Search): Targets {
  let obstacle: string | undefined;
  for (const home of units.slice(0, homesMax)) {
    const others = units.filter((unit) => unit !== home).flatMap(({ instances }) => instances);
    const targets = findTargetsIn(home.name, sortByCost(others).slice(0, looksMax), search);
    if (targets.obstacle === undefined) return targets;
    obstacle ??= targets.obstacle;
    // An instance that restarts or has failed must not draw all the others to its member.
    if (!others.every(isReady)) break;
  }
  return { moves: new Map(), obstacle };
}

function findTargetsIn(home: string, instances: readonly Instance[], search: Search): Targets {
  const moves = new Map<Instance, string>();
  for (const instance of instances) {
    const { member, obstacle } = findTarget(instance, (unit) => unit === home, moves, search);
    if (member === undefined) return { moves, obstacle };
    moves.set(instance, member);
  }
  return { moves };
}

function findTarget(
  instance: Instance,
  isAllowed: (unit: string) => boolean,
  earlier: Targets['moves'],
  { group, deps, planned }: Search,
): { readonly member?: string; readonly obstacle?: string } {
  const refuse = (why: string): { obstacle: string } => ({
    obstacle: `${instance.metadata.name} cannot move: ${why}`,
  });
  const blocker = findRebalanceBlocker(instance, deps) ?? findRecentFailure(instance, group, deps);
  if (blocker !== undefined) return refuse(blocker);
  const among = deps
    .listMembers()
    .map(({ metadata }) => metadata.name)
    .filter((name) => isAllowed(unitOf(group.spec, name, deps.getMember)));
  if (among.length === 0) {
    const scope = group.spec.scope === 'failureDomain' ? 'failure domain' : 'member';
    return refuse(`every ${scope} has an instance of the group`);
  }
  const place = deps.findPlace(instance, {
    reason: 'rebalance',
    among,
    isGroupRepair: true,
    planned: new Map([...planned, ...[...earlier].map(([one, to]) => [keyOf(one), to] as const)]),
  });
  return place.kind === 'found' ? { member: place.member } : refuse(place.message);
}

/** A failed move may have restarted the instance, so it is repeated only after the cooldown, or for a request made since. */
function findRecentFailure(
  { status }: Instance,
  group: PlacementGroup,
  deps: RebalanceDeps,
): string | undefined {
  const { result, endedAt = '', message = 'no reason reported' } = status?.lastMove ?? {};
  const { cooldownSeconds } = deps.rebalancing();
  const isRecent = deps.nowMs() - Date.parse(endedAt) < Math.max(cooldownSeconds * 1_000, retryFailedMoveMs);
  return result === 'Failed' && isRecent && !isRequestedAfter(group, endedAt)
    ? `its last move failed: ${message}`
    : undefined;
}

/** A stopped instance goes first, because its move interrupts nothing. */
function sortByCost(instances: readonly Instance[]): readonly Instance[] {
  const cost = ({ status }: Instance): number => Number(status?.state === 'Running');
  return instances.toSorted((a, b) => cost(a) - cost(b) || compareText(b.metadata.name, a.metadata.name));
}

function startOneMove(
  moves: Targets['moves'],
  { group, deps }: Search,
  round: PassReservations,
): Omit<GroupRepair, 'violation'> {
  const entries: InstancePlanEntry[] = [];
  let started: string | undefined;
  let wait: string | undefined;
  for (const [instance, to] of moves) {
    const { name } = instance.metadata;
    const delay = started === undefined ? reserveTurn(instance, deps, round) : 'its turn';
    if (delay === undefined) started = `${name} moves to ${to} next`;
    else wait ??= `${name} waits for ${delay}`;
    round.planned.set(keyOf(instance), to);
    entries.push({
      instance,
      action: 'Move',
      to,
      stage: delay === undefined ? 'due' : 'waiting',
      change: { move: buildRebalanceMove(instance, to, deps) },
      message: `repairs placement group ${group.metadata.name}${delay === undefined ? '' : `; waits for ${delay}`}`,
    });
  }
  return started === undefined
    ? { state: 'waiting', message: wait ?? '', entries }
    : { state: 'moving', message: started, entries };
}

/** Returns what the move has to wait for. Otherwise the round counts it as begun. */
function reserveTurn(instance: Instance, deps: RebalanceDeps, round: PassReservations): string | undefined {
  if (findMovingForwardTarget(instance, round.begun, deps) !== undefined)
    return 'the move of another target of its forward';
  const budget = round.charge(instance);
  if (budget !== undefined) return `disruption budget ${budget}`;
  round.begun.add(instance);
  return undefined;
}
