import { findLevelProblem } from '../../api/cluster/feature-level.ts';
import { isSimulated } from '../../api/cluster/simulated.ts';
import { findCondition, isTrue, type ConditionText } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Member, MemberStatus } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import type { Outcome, Step } from '../step.ts';
import { describeMaintenance } from './evacuation.ts';

export interface OnlineDeps {
  readonly nowMs: () => number;
  readonly offlineThresholdMs: () => number;
  readonly silenceOf: (member: string) => HeartbeatAge;
  /** Returns the cluster's feature level, or undefined before the first member has reported one. */
  readonly clusterLevel: () => number | undefined;
}

export interface HeartbeatAge {
  /** The time since the last heartbeat, or since this leader took over. */
  readonly ms: number;
  /** Whether this leader has ever heard from the member. */
  readonly isHeard: boolean;
}

/** Derives a member's state from its heartbeats. The leader keeps those in memory, so only a change causes a write. */
export const onlineConditionStep: Step<Draft<Member>, OnlineDeps> = {
  condition: 'Online',
  run(draft, { nowMs, offlineThresholdMs, silenceOf, clusterLevel }) {
    const silence = silenceOf(draft.metadata.name);
    const reachable = evaluate(draft, silence, offlineThresholdMs());
    const lastHeard = formatTimestamp(nowMs() - silence.ms);
    const onlineMessage = isSimulated(draft) ? 'Runs simulated instances' : 'Fully operational';
    const message = reachable ? onlineMessage : offlineMessage(silence, draft, lastHeard);
    const maintenance = describeMaintenance(draft, reachable);
    if (maintenance !== undefined) {
      enter(draft, maintenance.state, maintenance.message, formatTimestamp(nowMs()));
      if (draft.status.state === maintenance.state) draft.status.message = maintenance.message;
    } else if (!reachable) {
      enter(draft, 'Offline', message, silence.isHeard ? lastHeard : formatTimestamp(nowMs()));
    } else {
      const problem = levelProblem(draft, clusterLevel());
      enter(
        draft,
        problem === undefined ? 'Online' : 'Blocked',
        problem ?? message,
        formatTimestamp(nowMs()),
      );
      // A member is usually online before its agent has reported that it is simulated.
      if (draft.status.state === 'Online' && isSimulated(draft)) draft.status.message = message;
    }
    return outcome(reachable, message);
  },
};

/** A new leader has received no heartbeats yet, so the status from its predecessor holds until the threshold has passed. */
function evaluate({ status }: Draft<Member>, { ms, isHeard }: HeartbeatAge, thresholdMs: number): boolean {
  if (ms >= thresholdMs) return false;
  return isHeard || isTrue(status, 'Online');
}

/** Gives the time of the last heartbeat rather than its age, which would change the status in every pass. */
function offlineMessage({ isHeard }: HeartbeatAge, { status }: Draft<Member>, lastHeard: string): string {
  const known = findCondition(status, 'Online');
  if (known?.status === 'False') return known.message;
  if (isHeard) return `No heartbeat since ${lastHeard}`;
  // The member's heartbeats stopped under the previous leader, or the member was that leader.
  return known === undefined ? 'No heartbeat yet' : `No heartbeat since ${lastHeard} or earlier`;
}

/**
 * Returns why the member's feature levels do not fit the cluster's. Such a member keeps its instances, but gets no new ones.
 */
function levelProblem({ status }: Draft<Member>, clusterLevel: number | undefined): string | undefined {
  const { newest, oldest } = status.featureLevels ?? {};
  if (clusterLevel === undefined || newest === undefined || oldest === undefined) return undefined;
  return findLevelProblem({ newest, oldest }, clusterLevel);
}

function enter(
  { metadata, status }: Draft<Member>,
  state: NonNullable<MemberStatus['state']>,
  message: string,
  since: string,
): void {
  // For a member that is being deleted, `removal` sets the state and the message.
  if (isDeleting(metadata) || status.state === state) return;
  status.state = state;
  status.message = message;
  status.since = since;
}

function outcome(reachable: boolean, message: string): Outcome {
  if (reachable) return { kind: 'settled', reason: 'HeartbeatReceived', message };
  return { kind: 'settled', status: 'False', reason: 'NoHeartbeat', message };
}

/** Returns a member's `Ready`, which is true if the member is in the state that its spec asks for: Online or Evacuated. */
export function summarizeMember(
  _stored: Member,
  { status }: Member,
  unsettled: ConditionText | undefined,
): ConditionText | undefined {
  if (unsettled !== undefined) return { ...unsettled, status: 'False' };
  const { state = 'Offline', message = '' } = status ?? {};
  const isAsWanted = state === 'Online' || state === 'Evacuated';
  return { status: isAsWanted ? 'True' : 'False', reason: state, message, isStalled: state === 'Blocked' };
}
