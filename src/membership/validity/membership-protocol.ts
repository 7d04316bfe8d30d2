import type { Peer } from '../../consensus/membership/membership.ts';

/** The endpoint at which a member asks another whether it still belongs to the cluster. */
export const membershipStatePath = '/muster/v1/standing';
/** The endpoint at which a member that lost its database asks to start with an empty one. */
export const rejoinPath = '/muster/v1/rejoin';

/** Sent with the member's certificate, so that the handshake proves its key. */
export interface MembershipRequest {
  readonly clusterId: string;
  /** The Raft node id under which the member wants to run. */
  readonly id: string;
}

export type MembershipState =
  | 'member'
  /** The member belongs to the cluster under another id, and must start over with that id. */
  | 'replaced'
  | 'removed'
  /** The cluster was restored from a backup that included this member. */
  | 'restored'
  /** The responder has no record of the member, because it lags or is in another epoch. */
  | 'unknown';

export interface MembershipAnswer {
  readonly clusterId: string;
  readonly epoch: number;
  readonly standing: MembershipState;
  /** The member was removed cleanly, so its host holds no data that is still needed. */
  readonly isReleased?: true;
  /** The name of the responding member. */
  readonly member: string;
}

export interface RejoinAnswer {
  readonly id: string;
  readonly epoch: number;
  readonly peers: readonly Peer[];
}

export function parseMembershipRequest(body: unknown): MembershipRequest | undefined {
  if (typeof body !== 'object' || body === null) return undefined;
  const { clusterId, id } = body as Readonly<Record<string, unknown>>; // the fields are checked below
  return typeof clusterId === 'string' && typeof id === 'string' ? { clusterId, id } : undefined;
}
