import {
  rotationCondition,
  hasReachedRotationStep,
  type RotationStep,
  type PublicRotationState,
} from '../../api/cluster/authority.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { isOnline } from '../member/availability.ts';
import type { Outcome, Step } from '../step.ts';

/** The next step of a CA rotation. `finish` means that every member has applied the last step. */
export type NextRotationAction = 'finish' | Extract<RotationStep, 'Canceled' | 'Ended' | 'Signing'>;

export interface RotationVerdict {
  readonly next?: NextRotationAction;
  /** Online members that have not applied the step. The next step waits for them. */
  readonly missing: readonly string[];
  /** Offline members that have not applied the step. Only the end of the rotation waits for them. */
  readonly away: readonly string[];
}

export interface CaRotationDeps {
  readonly listMembers: () => readonly Member[];
  /** Returns the actual members. A Member object may exist before its host joins, or appear after it. */
  readonly memberNames: () => readonly string[];
  /** Returns undefined if the CA has never been rotated. */
  readonly exchange: () => PublicRotationState | undefined;
  /** Does nothing if the rotation has changed since `from`. */
  readonly advanceRotation: (
    from: PublicRotationState,
    move: NextRotationAction,
    signal: AbortSignal,
  ) => Promise<void>;
  readonly nowMs: () => number;
}

/** The controllers' interface to the CA rotation, provided by the daemon. */
export interface CaRotationControl extends Pick<
  CaRotationDeps,
  'advanceRotation' | 'exchange' | 'memberNames'
> {
  /** Calls back after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

/** Returns the next step of the rotation, if it is due, and the members that have not applied the current one. */
export function decideRotation(
  view: PublicRotationState,
  names: readonly string[],
  members: readonly Member[],
  nowMs: number,
): RotationVerdict {
  const all = names.map((name) => ({ name, member: members.find(({ metadata }) => metadata.name === name) }));
  const isThere = ({ member }: Expected): boolean => member !== undefined && isOnline(member);
  const late = all.filter(({ member }) => member === undefined || !hasReachedRotationStep(member, view));
  const namesOf = (some: readonly Expected[]) => some.map(({ name }) => name).toSorted();
  const missing = namesOf(late.filter(isThere));
  const away = namesOf(late.filter((one) => !isThere(one)));
  const next = chooseMove(view, { missing, away }, all.some(isThere), nowMs);
  return { missing, away, ...(next === undefined ? {} : { next }) };
}

interface Expected {
  readonly name: string;
  readonly member: Member | undefined;
}

function chooseMove(
  { step, endsAt, finishedAt }: PublicRotationState,
  { missing, away }: RotationVerdict,
  isAnyOnline: boolean,
  nowMs: number,
): NextRotationAction | undefined {
  // The leader is always online, so if no member appears online, the statuses are not known yet.
  if (finishedAt !== undefined || missing.length > 0 || !isAnyOnline) return undefined;
  switch (step) {
    case 'Trusted':
      return 'Signing';
    case 'Signing':
      return nowMs >= Date.parse(endsAt) ? 'Ended' : undefined;
    case 'Returning':
      return 'Canceled';
    case 'Ended':
    case 'Canceled':
      return away.length === 0 ? 'finish' : undefined;
  }
}

/** Advances the CA rotation by one step when possible, and reports its progress. */
export const caRotationStep: Step<Draft<Cluster>, CaRotationDeps> = {
  condition: rotationCondition,
  async run(_cluster, deps, signal) {
    const view = deps.exchange();
    if (view === undefined) return { kind: 'settled', reason: 'NeverExchanged' };
    const verdict = decideRotation(view, deps.memberNames(), deps.listMembers(), deps.nowMs());
    if (verdict.next !== undefined) await deps.advanceRotation(view, verdict.next, signal);
    return describeRotation(view, verdict);
  },
};

/** The outcome is settled even while the rotation waits, so that it does not block the Cluster's later steps. */
function describeRotation(view: PublicRotationState, { missing, away }: RotationVerdict): Outcome {
  const { step, id, endsAt, finishedAt } = view;
  const isKept = step === 'Returning' || step === 'Canceled';
  if (finishedAt !== undefined) {
    const message = isKept
      ? `the CA rotation was cancelled; the new CA (SHA-256 ${id}) is not trusted`
      : `all members have used the new CA (SHA-256 ${id}) since ${finishedAt}, and the old one is no longer trusted`;
    return {
      kind: 'settled',
      status: isKept ? 'False' : 'True',
      reason: isKept ? 'Canceled' : 'Exchanged',
      message,
    };
  }
  const waiting = [
    ...(missing.length === 0 ? [] : [`waiting for ${missing.join(', ')}`]),
    ...(away.length === 0 ? [] : [`${away.join(', ')} will be updated when it is back`]),
  ];
  const message = [describeStep(step, id, endsAt), ...waiting].join('; ');
  return { kind: 'settled', status: 'False', reason: step, message };
}

function describeStep(step: RotationStep, id: string, endsAt: string): string {
  switch (step) {
    case 'Trusted':
      return `step 1 of 3: members add the new CA (SHA-256 ${id}); the old one is trusted until ${endsAt}`;
    case 'Signing':
      return `step 2 of 3: members sign with the new CA (SHA-256 ${id}); the old one is trusted until ${endsAt}: renew kubeconfigs and tokens before then`;
    case 'Ended':
      return `step 3 of 3: only the new CA (SHA-256 ${id}) is trusted`;
    case 'Returning':
      return `cancelled: members sign with the old CA again; the new one (SHA-256 ${id}) is still trusted`;
    case 'Canceled':
      return `cancelled: the new CA (SHA-256 ${id}) is no longer trusted`;
  }
}
