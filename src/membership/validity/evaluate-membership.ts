import type { Peer } from '../../consensus/membership/membership.ts';
import type { Tombstone } from '../../consensus/membership/peer-entry.ts';
import type { MembershipState, MembershipAnswer } from './membership-protocol.ts';

export interface MembershipView {
  readonly findByPublicKey: (publicKeySha256: string) => Peer | undefined;
  readonly findTombstone: (id: string) => Tombstone | undefined;
}

/** Returns the standing of the requesting member. Tombstones are never deleted, so even a member that lags may answer. */
export function evaluateMembership(
  { id, publicKeySha256 }: Pick<Peer, 'id' | 'publicKeySha256'>,
  { findByPublicKey, findTombstone }: MembershipView,
): MembershipState {
  const peer = findByPublicKey(publicKeySha256);
  if (peer !== undefined) return peer.id === id ? 'member' : 'replaced';
  const tombstone = findTombstone(id);
  if (tombstone?.publicKeySha256 !== publicKeySha256) return 'unknown';
  return tombstone.reason === 'restored' ? 'restored' : 'removed';
}

/** Whether the member's host may be wiped. Never true after a forced removal, which abandons data that only that host has. */
export function isGracefullyRemoved(
  id: string,
  { findTombstone }: Pick<MembershipView, 'findTombstone'>,
): boolean {
  return findTombstone(id)?.isReleased === true;
}

export type MembershipVerdict =
  | { readonly kind: 'go'; readonly epoch: number }
  | { readonly kind: 'start anew'; readonly because: string }
  | { readonly kind: 'stay down'; readonly because: string; readonly isReleased?: true };

/**
 * Decides from the other members' answers whether this member may start. The epoch increases when the cluster is restored or
 * recovered, so only answers from the newest known epoch count.
 */
export function decideStart(answers: readonly MembershipAnswer[], ownEpoch: number): MembershipVerdict {
  const newest = Math.max(ownEpoch, ...answers.map(({ epoch }) => epoch));
  const counting = answers.filter(({ epoch }) => epoch === newest);
  const said = (standing: MembershipState): MembershipAnswer | undefined =>
    counting.find((answer) => answer.standing === standing);
  const removed = said('removed');
  if (removed !== undefined) {
    const because = `member ${removed.member} reports that this member was removed from the cluster`;
    const release = counting.some((answer) => answer.isReleased === true)
      ? { isReleased: true as const }
      : {};
    return { kind: 'stay down', because, ...release };
  }
  const replaced = said('replaced');
  if (replaced !== undefined) {
    return { kind: 'start anew', because: `member ${replaced.member} knows this member under a new id` };
  }
  const restored = said('restored') ?? (newest > ownEpoch ? said('unknown') : undefined);
  if (restored !== undefined && said('member') === undefined) {
    const because =
      `member ${restored.member} reports that the cluster was recovered without this member: it is in ` +
      `epoch ${newest}, and this member is in epoch ${ownEpoch}`;
    return { kind: 'stay down', because };
  }
  return { kind: 'go', epoch: newest };
}
