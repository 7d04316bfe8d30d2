import { findLevelProblem } from '../../api/cluster/feature-level.ts';
import { hasFeature } from '../../api/cluster/features.ts';
import { memberStateOf, type MemberState } from '../../api/cluster/member-state.ts';
import { isSimulated } from '../../api/cluster/simulated.ts';
import { findCondition, isTrue, type ConditionText } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import type { Outcome, Step } from '../step.ts';
import { describeMaintenance } from './evacuation.ts';
import { findUnreachableMessage } from './reachable.ts';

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

/** Derives a member's state from its heartbeats and its `Reachable`. The leader keeps those in memory, so only a change causes a write. */
export const onlineConditionStep: Step<Draft<Member>, OnlineDeps> = {
  condition: 'Online',
  run(draft, { nowMs, offlineThresholdMs, silenceOf, clusterLevel }) {
    const silence = silenceOf(draft.metadata.name);
    const isHeard = evaluate(draft, silence, offlineThresholdMs());
    const lastHeard = formatTimestamp(nowMs() - silence.ms);
    const onlineMessage = isSimulated(draft) ? 'Runs simulated instances' : 'Fully operational';
    const message = isHeard ? onlineMessage : offlineMessage(silence, draft, lastHeard);
    const unreachable = isHeard ? findUnreachableMessage(draft) : undefined;
    const now = formatTimestamp(nowMs());
    // Instances cannot return to an unreachable member, so Restoring would hide the cause.
    const maintenance = describeMaintenance(
      draft,
      isHeard && (unreachable === undefined || draft.spec.evacuated === true),
    );
    if (maintenance !== undefined) {
      const cause = unreachable === undefined ? '' : `; ${unreachable}`;
      enter(draft, maintenance.state, maintenance.message + cause, now);
    } else if (!isHeard) {
      if (draft.status.state !== 'Offline')
        enter(draft, 'Offline', message, silence.isHeard ? lastHeard : now);
    } else if (unreachable === undefined) {
      const problem = levelProblem(draft, clusterLevel());
      enter(draft, problem === undefined ? 'Online' : 'Blocked', problem ?? message, now);
    } else {
      // Members of 0.5.0 do not know the state, but place nothing on a blocked member either.
      const isKnown = hasFeature({ featureLevel: clusterLevel() }, 'memberStates');
      enter(
        draft,
        isKnown ? 'Unreachable' : 'Blocked',
        isKnown ? unreachable : `is unreachable: ${unreachable}`,
        now,
      );
    }
    return outcome(isHeard, unreachable === undefined ? message : 'Heartbeats are received');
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
  state: MemberState,
  message: string,
  since: string,
): void {
  // For a member that is being deleted, `removal` sets the state and the message.
  if (isDeleting(metadata)) return;
  if (status.state !== state) status.since = since;
  status.state = state;
  status.message = message;
}

function outcome(isHeard: boolean, message: string): Outcome {
  if (isHeard) return { kind: 'settled', reason: 'HeartbeatReceived', message };
  return { kind: 'settled', status: 'False', reason: 'NoHeartbeat', message };
}

/** Returns a member's `Ready`, which is true if the member is in the state that its spec asks for: Online or Evacuated. */
export function summarizeMember(
  _stored: Member,
  draft: Member,
  unsettled: ConditionText | undefined,
): ConditionText | undefined {
  if (unsettled !== undefined) return { ...unsettled, status: 'False' };
  const { state, message } = memberStateOf(draft);
  const isAsWanted = state === 'Online' || state === 'Evacuated';
  return { status: isAsWanted ? 'True' : 'False', reason: state, message, isStalled: state === 'Blocked' };
}
