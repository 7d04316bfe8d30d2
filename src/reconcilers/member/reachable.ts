import { isMemberIn, reachableCondition } from '../../api/cluster/member-state.ts';
import { findCondition, isTrue, type ConditionText } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import type { Step } from '../step.ts';

export interface ReachableDeps {
  /** Returns what this leader has found, or undefined before its first result. */
  readonly reachabilityOf: (member: string) => ConditionText | undefined;
  /** Probes the member if it sends heartbeats. Returns whether it does. */
  readonly probeNow: (member: Member, signal: AbortSignal) => Promise<boolean>;
}

/** One member's attempt to connect to another. */
export interface ProbeResult {
  readonly from: string;
  /** Absent if it has connected. */
  readonly problem?: string | undefined;
}

export const reachable: ConditionText = { status: 'True', reason: 'Reachable', message: '' };
const notProbed: ConditionText = { status: 'Unknown', reason: 'NotProbed', message: '' };

/** Reports whether the other members can connect to this one. Heartbeats show only the opposite direction. */
export const reachableConditionStep: Step<Draft<Member>, ReachableDeps> = {
  condition: reachableCondition,
  progressReasons: ['Probing'],
  async run(draft, { probeNow, reachabilityOf }, signal) {
    const { name } = draft.metadata;
    // Otherwise a new member would be Online, and get instances, until the probes have failed often enough.
    if (isUnproven(draft) && (await probeNow(draft, signal)) && reachabilityOf(name) === undefined) {
      const message = `checking whether the other members can connect to ${draft.spec.address}`;
      if (isMemberIn(draft, 'Pending')) draft.status.message = message;
      return { kind: 'waiting', reason: 'Probing', message, recheckMs: 1_000 };
    }
    const stored = findCondition(draft.status, reachableCondition);
    const { status, reason, message } =
      reachabilityOf(name) ?? (stored?.reason === 'Probing' ? undefined : stored) ?? notProbed;
    return { kind: 'settled', status, reason, message };
  },
};

/** Whether the member is not online, and has never been probed to a result. */
export function isUnproven({ status }: Member): boolean {
  const { reason = 'NotProbed' } = findCondition(status, reachableCondition) ?? {};
  return !isTrue(status, 'Online') && (reason === 'NotProbed' || reason === 'Probing');
}

/** Returns why the other members cannot connect to this one, if that is confirmed. */
export function findUnreachableMessage({ status }: Member): string | undefined {
  const condition = findCondition(status, reachableCondition);
  return condition?.reason === 'Unreachable' ? condition.message : undefined;
}

/**
 * Judges the attempts to connect to a member. `isLeaderCutOff` means that the leader could not connect to the members that it
 * asked for a second opinion either, so that the fault may be its own.
 */
export function judgeProbes(
  address: string,
  results: readonly ProbeResult[],
  isLeaderCutOff: boolean,
): ConditionText {
  const failed = results.filter(({ problem }) => problem !== undefined);
  if (failed.length === 0) return reachable;
  const failure = `${failed.map(({ from }) => from).join(', ')} cannot connect to it at ${address} (${failed[0]?.problem ?? ''})`;
  const able = results.find(({ problem }) => problem === undefined);
  if (able === undefined && !isLeaderCutOff)
    return {
      status: 'False',
      reason: 'Unreachable',
      message: `${failure}; check its firewall and its spec.address`,
    };
  const doubt = able === undefined ? ', nor to the other members' : `, but ${able.from} can`;
  return {
    status: 'Unknown',
    reason: 'Disputed',
    message: `${failure}${doubt}; check the network between them`,
  };
}
