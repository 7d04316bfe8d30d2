import type { SecureContext } from 'node:tls';
import { apiError } from '../../api/api-error.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { Peer, PeerDirectory } from '../../consensus/membership/membership.ts';
import { connectToPeer, createMemberContext } from '../../consensus/peer/peer-tls.ts';
import { parseAddress } from '../client/address.ts';
import { tlsClientKeyHashOf, readJsonPostBody } from '../member-routes.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';

/** The endpoint at which a member asks a peer to test its new address before it switches to it, or another member's. */
export const reachabilityCheckPath = '/muster/v1/reach';

/** Sent with the member's certificate, so that the handshake proves its key. */
export interface ReachabilityRequest {
  readonly clusterId: string;
  /** The requesting member's new or current `host:port`. */
  readonly address: string;
  /** Another member, which is tested instead, at its known address. */
  readonly target?: string;
}

export interface ReachabilityResponse {
  /** The name of the responding member. */
  readonly member: string;
  /** The `host:port` that it currently has for the requesting member. */
  readonly known: string;
  /** Repeats the request's. A member of 0.5.0 ignores that, and tests the requesting member. */
  readonly target?: string;
  /** Why the address is unreachable from there. Absent if it is reachable. */
  readonly problem?: string;
}

export interface ReachabilityRouteDeps {
  readonly peers: PeerDirectory;
  readonly clusterId: string;
  readonly memberName: string;
  readonly member: KeyedCertificate;
  readonly clock: Clock;
}

/** The route is public, but it answers only a caller that holds a member's key, and only about members. */
export function createReachabilityRoute(deps: ReachabilityRouteDeps): ExtraRoute {
  return { prefix: reachabilityCheckPath, isPublic: true, handle: (exchange) => answerReach(deps, exchange) };
}

async function answerReach(deps: ReachabilityRouteDeps, exchange: Exchange): Promise<HttpResponse> {
  const { peers, clusterId, memberName } = deps;
  const {
    clusterId: asked,
    address,
    target,
  } = ((await readJsonPostBody(exchange)) ?? {}) as Partial<ReachabilityRequest>; // the fields are checked below
  const peer = peers.findByPublicKey(tlsClientKeyHashOf(exchange) ?? '');
  if (peer === undefined) throw apiError('Unauthorized', 'a member certificate is required');
  if (typeof address !== 'string') throw apiError('BadRequest', 'clusterId and address are required');
  if (asked !== clusterId) throw apiError('Conflict', `this is the cluster ${clusterId}`);
  const tested = target === undefined ? { ...peer, address } : peers.findByName(target);
  if (tested === undefined) throw apiError('NotFound', 'the target is not a member');
  const dialing = { secureContext: createMemberContext(deps.member), clock: deps.clock };
  const problem = await findConnectionProblem(tested, dialing, exchange.signal);
  const answer: ReachabilityResponse = {
    member: memberName,
    known: peer.address,
    ...(target === undefined ? {} : { target }),
    ...(problem === undefined ? {} : { problem }),
  };
  return jsonResponse(200, answer);
}

/** Returns why a new connection does not lead to the holder of the peer's key. */
export async function findConnectionProblem(
  peer: Peer,
  {
    secureContext,
    clock,
    extraMs = 0,
  }: { readonly secureContext: SecureContext; readonly clock: Clock; readonly extraMs?: number },
  signal: AbortSignal,
): Promise<string | undefined> {
  const { problem } = parseAddress(peer.address);
  if (problem !== undefined) return problem;
  try {
    (await connectToPeer(peer, secureContext, clock, signal, { extraMs })).destroy();
    return undefined;
  } catch (error) {
    const { cause } = error as Error; // the underlying connection error, without the wrapper's context
    return systemCodeOf(cause) === 'ECONNREFUSED' ? 'connection refused' : describeError(cause ?? error);
  }
}
