import { setCondition, type ConditionText } from '../../api/conditions.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { maxLinkedMembers, type FailoverScope } from '../../api/link/failover.ts';
import { linkTypeOf } from '../../api/link/link.ts';

type Status = NonNullable<ClusterLink['status']>;
export type RemoteMember = NonNullable<Status['members']>[number];

/** The link has not been established yet. */
export interface PendingLink {
  readonly kind: 'pending';
  readonly reason: keyof typeof pendingRecheckMs;
  readonly message: string;
  readonly tokenSecret?: string;
  readonly fingerprint?: string | undefined;
}

export interface LinkProbe {
  readonly kind: 'asked';
  readonly fingerprint: string;
  readonly members: readonly RemoteMember[];
  /** The failover scope that each responding member reported. */
  readonly estates?: readonly FailoverScope[];
}

/** The result of checking a link once. An inbound link probes nothing, and is `accepted`. */
export type LinkCheckResult =
  LinkProbe | PendingLink | { readonly kind: 'accepted'; readonly fingerprint: string };

export interface LinkStatusReport {
  readonly status: Status;
  /** The message for an Event. */
  readonly news?: { readonly type: 'Normal' | 'Warning'; readonly reason: string; readonly message: string };
  readonly recheckMs: number;
}

const soonMs = 3_000;
const usualMs = 10_000;
const seldomMs = 300_000;
// These intervals can be long, because a change to the link or its Secrets triggers a reconcile anyway.
const pendingRecheckMs = {
  Waiting: soonMs,
  Unreachable: soonMs,
  TokenIssued: usualMs,
  Unconfirmed: usualMs,
  FingerprintMismatch: usualMs,
  WaitingForPeer: usualMs,
  KeyRefused: usualMs,
  KeyShared: usualMs,
  KeySecretMissing: seldomMs,
  KeyWeak: seldomMs,
  KeyUsed: seldomMs,
  KeyMissing: seldomMs,
  TokenMissing: seldomMs,
  TokenRefused: seldomMs,
  TokenExpired: seldomMs,
};
const expectedReasons = new Set([
  'Active',
  'Accepted',
  'TokenIssued',
  'Unconfirmed',
  'Waiting',
  'WaitingForPeer',
]);
const maxNamed = 5;

export function describeLink(link: ClusterLink, finding: LinkCheckResult, nowMs: number): LinkStatusReport {
  const { conditionText: found, recheckMs, ...facts } = evaluate(finding);
  const needsKey = found.reason === 'Unauthenticated' && link.spec.preSharedKeySecret !== undefined;
  const conditionText = needsKey
    ? { ...found, message: `${found.message}; to link again, commit a new key on both sides` }
    : found;
  const status: Status = {
    ...facts,
    observedGeneration: link.metadata.generation,
    type: linkTypeOf(link),
    identityStatus: finding.kind === 'pending' ? 'pending' : 'active',
    fingerprint: finding.fingerprint,
    ...followEstate(link, finding),
    conditions: [...(link.status?.conditions ?? [])],
  };
  const change = setCondition(
    status,
    { type: 'Ready', ...conditionText, observedGeneration: link.metadata.generation },
    nowMs,
  );
  const { reason, message } = conditionText;
  if (change === undefined || change.before?.reason === reason) return { status, recheckMs };
  return {
    status,
    recheckMs,
    news: { type: expectedReasons.has(reason) ? 'Normal' : 'Warning', reason, message },
  };
}

/**
 * Returns `status.estate`. The last reported value is kept while the other cluster is unreachable. If its members disagree,
 * the result has the intersection of the namespaces to take over and the union of the members to fence.
 */
function followEstate({ status }: ClusterLink, finding: LinkCheckResult): Pick<Status, 'estate'> {
  const [first, ...others] = (finding.kind === 'asked' ? finding.estates : undefined) ?? [];
  // A cluster that has deleted the link can no longer withdraw its failover scope, so the scope is dropped.
  const isRefused =
    finding.kind === 'asked' && finding.members.some(({ state }) => state === 'Unauthenticated');
  if (first === undefined) return status?.estate === undefined || isRefused ? {} : { estate: status.estate };
  const namespaces = first.namespaces.filter((name) => others.every((one) => one.namespaces.includes(name)));
  const members = [...new Set([first, ...others].flatMap((one) => one.members))].toSorted();
  return namespaces.length === 0 || members.length > maxLinkedMembers
    ? {}
    : { estate: { namespaces, members } };
}

function evaluate(
  finding: LinkCheckResult,
): Status & { readonly conditionText: ConditionText; readonly recheckMs: number } {
  if (finding.kind === 'accepted') {
    return {
      conditionText: { status: 'True', reason: 'Accepted', message: 'the other cluster may log in here' },
      recheckMs: seldomMs,
    };
  }
  if (finding.kind === 'pending') {
    const { reason, message, tokenSecret } = finding;
    return {
      tokenSecret,
      conditionText: { status: 'False', reason, message },
      recheckMs: pendingRecheckMs[reason],
    };
  }
  const { members } = finding;
  const failing = members.filter(({ state }) => state !== 'Active');
  return {
    members: [...members],
    addresses: members.map(({ address }) => address),
    activeMembers: `${members.length - failing.length}/${members.length}`,
    conditionText: evaluateMembers(members.length, failing),
    recheckMs: failing.length === 0 ? usualMs : soonMs,
  };
}

function evaluateMembers(count: number, failing: readonly RemoteMember[]): ConditionText {
  const named = failing
    .slice(0, maxNamed)
    .map(({ address, state }) => `${address} is ${state}`)
    .join(', ');
  if (failing.length < count) {
    return failing.length === 0
      ? { status: 'True', reason: 'Active', message: 'every member of the other cluster answers' }
      : { status: 'True', reason: 'Degraded', message: named };
  }
  return failing.some(({ state }) => state === 'Unauthenticated')
    ? {
        status: 'False',
        reason: 'Unauthenticated',
        message: `${named}: the link was deleted there, or another server is at that address`,
      }
    : { status: 'False', reason: 'Unreachable', message: `no member of the other cluster answers: ${named}` };
}
