import { apiError } from '../../api/api-error.ts';
import { members } from '../../api/generated/resources.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Logger } from '../../base/logger.ts';
import type { Membership, Peer } from '../../consensus/membership/membership.ts';
import {
  decodeEpoch,
  decodeTombstone,
  epochKey,
  tombstonesPrefix,
} from '../../consensus/membership/peer-entry.ts';
import type { Store } from '../../consensus/store/store.ts';
import { redirectUnlessLeader, tlsClientKeyHashOf, readJsonPostBody } from '../member-routes.ts';
import { isGracefullyRemoved, evaluateMembership, type MembershipView } from './evaluate-membership.ts';
import {
  parseMembershipRequest,
  rejoinPath,
  membershipStatePath,
  type RejoinAnswer,
  type MembershipAnswer,
} from './membership-protocol.ts';

export interface MembershipRouteDeps {
  readonly store: Store;
  readonly membership: Pick<Membership, 'add' | 'peers' | 'replace'>;
  readonly clusterId: string;
  readonly memberName: string;
  readonly logger: Logger;
}

/** The routes are public, because the key that the TLS handshake proves is the credential. */
export function createMembershipRoutes(deps: MembershipRouteDeps): readonly ExtraRoute[] {
  return [
    { prefix: membershipStatePath, isPublic: true, handle: (exchange) => reportMembership(deps, exchange) },
    { prefix: rejoinPath, isPublic: true, handle: (exchange) => answerRejoin(deps, exchange) },
  ];
}

export function epochOf(store: Pick<Store, 'get'>): number {
  const entry = store.get(epochKey);
  return entry === undefined ? 1 : decodeEpoch(entry.value).epoch;
}

async function reportMembership(deps: MembershipRouteDeps, exchange: Exchange): Promise<HttpResponse> {
  const { store, clusterId, memberName: member } = deps;
  const asker = await readAsker(deps, exchange);
  if (store.revision === 0) {
    const message = 'this member has not reached the others since it started';
    throw apiError('ServiceUnavailable', message, { retryAfterSeconds: 1 });
  }
  const view = viewOf(deps);
  const standing = evaluateMembership(asker, view);
  const release =
    standing === 'removed' && isGracefullyRemoved(asker.id, view) ? { isReleased: true as const } : {};
  const answer: MembershipAnswer = { clusterId, epoch: epochOf(store), standing, member, ...release };
  return jsonResponse(200, answer);
}

async function answerRejoin(deps: MembershipRouteDeps, exchange: Exchange): Promise<HttpResponse> {
  const { store, membership, logger } = deps;
  const asker = await readAsker(deps, exchange);
  const elsewhere = redirectUnlessLeader({ leadership: store.leadership, peers: membership.peers }, exchange);
  if (elsewhere !== undefined) return elsewhere;
  const standing = evaluateMembership(asker, viewOf(deps));
  const peer = membership.peers.findByPublicKey(asker.publicKeySha256);
  if (peer === undefined)
    throw apiError('Forbidden', `this host is not a member of the cluster (${standing})`);
  // Refuse a member that is being removed. Each new id changes the Raft configuration, which a removal waits for, so a
  // member could block its removal by asking repeatedly.
  if (viewStore(store).get(members, { name: peer.name })?.metadata.deletionTimestamp !== undefined)
    throw apiError('Forbidden', `member ${peer.name} is being removed from the cluster`);
  logger.info({ member: peer.name, standing }, 'a member requested the database');
  const fresh = await takeBack(deps, peer, standing === 'member', exchange.signal);
  const answer: RejoinAnswer = { id: fresh.id, epoch: epochOf(store), peers: membership.peers.list() };
  return jsonResponse(200, answer);
}

/** A member that retries under its old id gets the same new id, because the first response may have been lost. */
async function takeBack(
  { membership }: MembershipRouteDeps,
  peer: Peer,
  isUnderThisId: boolean,
  signal: AbortSignal,
): Promise<Peer> {
  if (isUnderThisId) return await membership.replace(peer.id, signal);
  await membership.add(peer, signal);
  return peer;
}

function viewOf({ store, membership }: MembershipRouteDeps): MembershipView {
  return {
    findByPublicKey: (key) => membership.peers.findByPublicKey(key),
    findTombstone: (id) => {
      const entry = store.get(tombstonesPrefix + id);
      return entry === undefined ? undefined : decodeTombstone(entry.value);
    },
  };
}

async function readAsker(
  { clusterId }: MembershipRouteDeps,
  exchange: Exchange,
): Promise<Pick<Peer, 'id' | 'publicKeySha256'>> {
  const request = parseMembershipRequest(await readJsonPostBody(exchange));
  const publicKeySha256 = tlsClientKeyHashOf(exchange);
  if (publicKeySha256 === undefined) throw apiError('Unauthorized', 'a member certificate is required');
  if (request === undefined) throw apiError('BadRequest', 'clusterId and id are required');
  if (request.clusterId !== clusterId) throw apiError('Conflict', `this is the cluster ${clusterId}`);
  return { id: request.id, publicKeySha256 };
}
