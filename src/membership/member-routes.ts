import { parseSmallJson } from '../base/json-limits.ts';
import { readPeerCertificate } from '../base/net/read-peer-certificate.ts';
import { apiError } from '../api/api-error.ts';
import { jsonResponse, type HttpResponse } from '../apiserver/http/response.ts';
import { connectionOf, type Exchange } from '../apiserver/http/exchange.ts';
import { readBody } from '../apiserver/http/request-body.ts';
import type { PeerDirectory } from '../consensus/membership/membership.ts';
import type { LeadershipView } from '../consensus/store/store.ts';
import type { LeaderRedirectBody } from './client/post-to-member.ts';
import { pinOfKey } from './pki/keys.ts';

export interface LeaderRedirectDeps {
  readonly leadership: Pick<LeadershipView, 'leader' | 'leadingTerm'>;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
}

/**
 * Returns the parsed POST body, or undefined if it is not JSON. The parser's error is dropped, because it could quote a
 * secret.
 */
export async function readJsonPostBody(exchange: Exchange): Promise<unknown> {
  if (exchange.method !== 'POST') throw apiError('MethodNotAllowed', 'this path requires POST');
  return parseSmallJson((await readBody(exchange)).toString());
}

/** Returns the SHA-256 of the caller's key, as proven by the handshake. The rest of the certificate is not verified. */
export function tlsClientKeyHashOf({ request }: Exchange): string | undefined {
  const certificate = readPeerCertificate(connectionOf(request));
  return certificate === undefined ? undefined : pinOfKey(certificate.publicKey);
}

/** For leader-only routes. Returns undefined on the leader and a redirect on other members. Throws if there is no leader. */
export function redirectUnlessLeader(
  { leadership, peers }: LeaderRedirectDeps,
  { url }: Exchange,
): HttpResponse | undefined {
  const { leader, leadingTerm } = leadership;
  if (leadingTerm !== undefined) return undefined;
  const peer = leader === undefined ? undefined : peers.findByName(leader);
  if (peer === undefined) {
    throw apiError('ServiceUnavailable', 'the cluster has no leader now', { retryAfterSeconds: 1 });
  }
  const elsewhere: LeaderRedirectBody = { leaderAddress: peer.address };
  return jsonResponse(307, elsewhere, { location: `https://${peer.address}${url.pathname}` });
}
