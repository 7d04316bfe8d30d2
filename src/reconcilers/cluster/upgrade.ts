import {
  findUpgradeObstacle,
  findUpgradeRefusal,
  orderMembersForUpgrade,
  type UpgradeInputs,
} from '../../api/cluster/upgrade.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import { isTrue } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Cluster, ClusterStatusUpgrade, ClusterUpgrade } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';

export interface UpgradePlan {
  readonly status: ClusterStatusUpgrade | undefined;
  /** A merge patch for a Member's spec. It is sent again until the cache shows it. */
  readonly order?: { readonly member: string; readonly spec: object };
}

type Step = NonNullable<ClusterStatusUpgrade['step']>;

/** The result of evaluating a step once. */
type Move =
  | { readonly wait: string; readonly spec?: object }
  | { readonly next: Step | 'Done' }
  | { readonly failure: string };

const minuteMs = 60_000;
const limitMinutes: Readonly<Record<Step | 'Between', number>> = {
  Between: 60,
  Evacuating: 360,
  Updating: 120,
  Rebooting: 30,
  Restoring: 360,
};
// Right after a member returns, the reported storage health may still predate its return.
const settleMs = 15_000;

/** Returns the next writes of an upgrade. Each step is stored in the status before it starts, so any leader can resume. */
export function planUpgrade({ spec, status }: Cluster, world: UpgradeInputs, nowMs: number): UpgradePlan {
  const desired = spec?.upgrade;
  const before = status?.upgrade;
  if (desired === undefined) return cancel(before);
  if (before?.request !== desired.request) return { status: takeUp(desired, before, nowMs) };
  if (before.state !== 'Running') return { status: before };
  const member = world.members.find(({ metadata }) => metadata.name === before.member);
  const plan =
    member === undefined || before.step === undefined
      ? { status: chooseNext(desired, before, world, nowMs) }
      : advanceUpgrade(before, member.metadata.name, moves[before.step](member, desired, world), nowMs);
  const limit = limitMinutes[plan.status.step ?? 'Between'];
  if (plan.status.state !== 'Running' || nowMs - Date.parse(plan.status.since) < limit * minuteMs)
    return plan;
  return {
    status: {
      ...plan.status,
      state: 'Paused',
      message: `timed out after ${limit} minutes: ${plan.status.message}`,
    },
  };
}

/** Clears the current member's `spec.update`, so that its host does not reboot. An operator must return it to service. */
function cancel(before: ClusterStatusUpgrade | undefined): UpgradePlan {
  const { member } = before ?? {};
  return {
    status: undefined,
    ...(member === undefined ? {} : { order: { member, spec: { update: null } } }),
  };
}

/** Starts a new request. An unfinished upgrade resumes with its current member, whose update is retried. */
function takeUp(
  { request }: ClusterUpgrade,
  before: ClusterStatusUpgrade | undefined,
  nowMs: number,
): ClusterStatusUpgrade {
  const begun = { request, state: 'Running', since: formatTimestamp(nowMs), message: 'starting' } as const;
  if (before === undefined || before.state === 'Completed') return begun;
  const step = before.step === 'Updating' || before.step === 'Rebooting' ? 'Evacuating' : before.step;
  return { ...before, ...begun, step, message: 'goes on' };
}

function chooseNext(
  { allowDowntime = false }: ClusterUpgrade,
  { member: _gone, step: _step, ...before }: ClusterStatusUpgrade,
  world: UpgradeInputs,
  nowMs: number,
): ClusterStatusUpgrade {
  const { done = [] } = before;
  const since = formatTimestamp(nowMs);
  const member = orderMembersForUpgrade(world.members, done)[0]?.metadata.name;
  if (member === undefined)
    return { ...before, state: 'Completed', since, message: `upgraded: ${done.join(', ')}` };
  const refusal = findUpgradeRefusal(world.members, allowDowntime);
  if (refusal !== undefined) return { ...before, state: 'Paused', message: refusal };
  const isSettling = done.length > 0 && nowMs - Date.parse(before.since) < settleMs;
  const obstacle =
    findUpgradeObstacle(world) ?? (isSettling ? 'waiting for the cluster to settle' : undefined);
  if (obstacle !== undefined) return { ...before, message: `${member} waits: ${obstacle}` };
  return { ...before, member, step: 'Evacuating', since, message: `${member}: evacuating` };
}

function advanceUpgrade(
  before: ClusterStatusUpgrade,
  member: string,
  move: Move,
  nowMs: number,
): UpgradePlan & { readonly status: ClusterStatusUpgrade } {
  if ('failure' in move)
    return { status: { ...before, state: 'Paused', message: `${member}: ${move.failure}` } };
  if ('wait' in move)
    return {
      status: { ...before, message: `${member}: ${move.wait}` },
      ...(move.spec && { order: { member, spec: move.spec } }),
    };
  const moved = {
    ...before,
    since: formatTimestamp(nowMs),
    message: `${member}: ${move.next.toLowerCase()}`,
  };
  if (move.next !== 'Done') return { status: { ...moved, step: move.next } };
  return { status: { ...moved, member: undefined, step: undefined, done: [...(before.done ?? []), member] } };
}

const moves: Readonly<Record<Step, (member: Member, desired: ClusterUpgrade, world: UpgradeInputs) => Move>> =
  {
    Evacuating(member, { allowDowntime }, world) {
      const { metadata, spec } = member;
      // Checked before the evacuation and again after it, because an evacuation may take hours.
      const obstacle = findUpgradeObstacle(world, metadata.name);
      if (obstacle !== undefined) return { wait: `waits: ${obstacle}` };
      if (spec.evacuated === true)
        return isIn(member, 'Evacuated')
          ? { next: 'Updating' }
          : { wait: describeLeft('evacuating', member) };
      const ignoreQuorum = (allowDowntime === true && world.members.length === 1) || null;
      const evacuation = { mode: null, ignoreBudgets: null, skipReturn: null, ignoreQuorum };
      return { wait: 'evacuating', spec: { evacuated: true, evacuation } };
    },
    Updating: (member, desired) => followHost(member, desired, 'Updating'),
    Rebooting: (member, desired) => followHost(member, desired, 'Rebooting'),
    Restoring(member) {
      const { evacuated, update } = member.spec;
      if (update !== undefined)
        return { wait: 'restoring', spec: { evacuated: null, evacuation: null, update: null } };
      // The same write cleared both fields, so a user or a manifest has asked for this evacuation, and it stays.
      return evacuated === true || isIn(member, 'Online')
        ? { next: 'Done' }
        : { wait: describeLeft('restoring', member) };
    },
  };

function followHost(
  { spec, status }: Member,
  { request }: ClusterUpgrade,
  step: 'Rebooting' | 'Updating',
): Move {
  if (spec.evacuated !== true) return { failure: 'it was put back into service by another client' };
  const doing = step.toLowerCase();
  if (spec.update !== request) return { wait: doing, spec: { update: request } };
  if (status?.update?.request !== request) return { wait: doing };
  const { state, message } = status.update;
  if (state === 'Failed') return { failure: `${message ?? 'its update failed'}; it stays evacuated` };
  if (state === 'Done') return isTrue(status, 'Online') ? { next: 'Restoring' } : { wait: doing };
  return state === step ? { wait: message ?? doing } : { next: state };
}

function isIn(member: Member, state: 'Evacuated' | 'Online'): boolean {
  return isMemberIn(member, state) && member.status?.observedGeneration === member.metadata.generation;
}

function describeLeft(doing: string, { status }: Member): string {
  const { remaining, instances: [first] = [] } = status?.evacuation ?? {};
  return first === undefined
    ? doing
    : `${doing}, ${remaining ?? 0} left; ${first.name}: ${first.message ?? 'starting'}`;
}
