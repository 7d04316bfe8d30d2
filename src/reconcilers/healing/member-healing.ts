import type { HealingSettings } from '../../api/defaults.ts';
import type { Member, MemberStatusHealing } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isConfirmedPoweredOff } from '../../api/healing/outage.ts';
import { takeoverWaitMs } from './lease.ts';

export type MemberHealingStatus = MemberStatusHealing;

export interface MemberFacts {
  readonly settings: HealingSettings;
  readonly silentMs: number;
  readonly hasHealables: boolean;
  /** Whether all leases on the member were revoked long enough ago. */
  readonly areLeasesOver: boolean;
  /** Returns how long this leader has seen another member in the state `Fencing`. */
  readonly fencingMsOf: (member: string) => number;
  /** Lists the other members. Called only for a member that has failed. */
  readonly listOthers: () => readonly Member[];
}

// Allows for an election, in case the leader is the member that fails, and for a start from a locally stored image.
const allowanceMs = 20_000;
// The timeout of one member's turn at fencing, well above the longest lease wait. A tenant could otherwise extend that
// wait indefinitely by toggling healing.
const turnMs = 120_000;

/** Returns the maximum time from the member's last heartbeat until the first of its instances runs elsewhere. */
function computeBoundSeconds({ spec }: Member, { thresholdMs }: HealingSettings): number {
  const heldBy = spec.watchdog === undefined ? 'Guard' : 'Watchdog';
  return (thresholdMs + takeoverWaitMs({ heldBy }) + allowanceMs) / 1_000;
}

/** Returns a member's healing state: Watched; Waiting, Fencing and Fenced while offline; Quarantined when it returns. */
export function evaluateMemberHealing(member: Member, facts: MemberFacts): MemberHealingStatus | undefined {
  if (facts.settings.thresholdMs === 0) return undefined;
  const judged = isMemberOffline(member) ? evaluateAway(member, facts) : evaluatePresent(member);
  return { ...judged, boundSeconds: computeBoundSeconds(member, facts.settings) };
}

function evaluatePresent({ status }: Member): MemberHealingStatus {
  const { state = 'Watched', reconciled = false } = status?.healing ?? {};
  if (state === 'Watched' || state === 'Waiting' || reconciled) {
    return { state: 'Watched', message: 'its healable instances start elsewhere if it fails' };
  }
  return {
    state: 'Quarantined',
    message: 'accepts no instances until it has removed its copies of the healed ones',
  };
}

function evaluateAway(member: Member, facts: MemberFacts): MemberHealingStatus {
  const { state, switchedOffBy } = member.status?.healing ?? {};
  const hasBegun = state === 'Fencing' || state === 'Fenced';
  const delay = hasBegun || isConfirmedPoweredOff(member) ? undefined : findDelay(member, facts);
  if (delay !== undefined) return { state: state === 'Quarantined' ? state : 'Waiting', message: delay };
  const proof = switchedOffBy === undefined ? {} : { switchedOffBy };
  return facts.areLeasesOver
    ? { ...proof, state: 'Fenced', message: 'its run leases have expired' }
    : { ...proof, state: 'Fencing', message: 'its run leases are revoked; waiting for them to expire' };
}

function findDelay(
  member: Member,
  { settings, silentMs, hasHealables, listOthers, fencingMsOf }: MemberFacts,
): string | undefined {
  if (!hasHealables) return 'it has no healable instances';
  if (member.status?.shutDownAt !== undefined) return `it was shut down on purpose; ${adviseFencing(member)}`;
  if (member.status?.awaitedSince !== undefined)
    return `it may still be starting after all hosts were off; ${adviseFencing(member)}`;
  if (silentMs < settings.thresholdMs)
    return `healing begins after ${settings.thresholdMs / 1_000} s without a heartbeat`;
  const others = listOthers();
  if (areMostUnreachable([member, ...others], [member.metadata.name])) {
    return `most members are unreachable, so the fault may be on the leader; ${adviseFencing(member)}`;
  }
  const busy = others.filter(
    ({ metadata, status }) => status?.healing?.state === 'Fencing' && fencingMsOf(metadata.name) < turnMs,
  ).length;
  return busy < settings.maxMembers
    ? undefined
    : `healing.maxMembers is ${settings.maxMembers}, and other members are being healed first`;
}

/** Counts the members in `lost`, and those that are offline without having announced a shutdown. */
export function areMostUnreachable(members: readonly Member[], lost: readonly string[]): boolean {
  const failed = members.filter(
    (one) =>
      lost.includes(one.metadata.name) || (isMemberOffline(one) && one.status?.shutDownAt === undefined),
  );
  return 2 * failed.length > members.length;
}

export function adviseFencing({ metadata: { name } }: Member): string {
  return `if its host is off, run "muster cluster fenced ${name}" to heal its instances`;
}
