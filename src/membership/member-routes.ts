import { parseSmallJson } from '../base/json-limits.ts';
import { readPeerCertificate } from '../base/net/read-peer-certificate.ts';
import { apiError } from '../api/api-error.ts';
import { jsonAnswer, type Answer } from '../apiserver/http/answer.ts';
import { connectionOf, type Exchange } from '../apiserver/http/exchange.ts';
import { readBody } from '../apiserver/http/request-body.ts';
import type { PeerDirectory } from '../consensus/membership/membership.ts';
import type { LeadershipView } from '../consensus/store/store.ts';
import type { Elsewhere } from './client/post-to-member.ts';
import { pinOfKey } from './pki/keys.ts';

export interface LedDeps {
  readonly leadership: Pick<LeadershipView, 'leader' | 'leadingTerm'>;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
}

/**
 * Returns the parsed POST body, or undefined if it is not JSON. The parser's error is dropped, because it could quote a
 * secret.
 */
export async function readPosted(exchange: Exchange): Promise<unknown> {
  if (exchange.method !== 'POST') throw apiError('MethodNotAllowed', 'this path requires POST');
  return parseSmallJson((await readBody(exchange)).toString());
}

/** Returns the SHA-256 of the caller's key, as proven by the handshake. The rest of the certificate is not verified. */
export function provenKeyOf({ request }: Exchange): string | undefined {
  const certificate = readPeerCertificate(connectionOf(request));
  return certificate === undefined ? undefined : pinOfKey(certificate.publicKey);
}

/** For leader-only routes. Returns undefined on the leader and a redirect on other members. Throws if there is no leader. */
export function answerElsewhere({ leadership, peers }: LedDeps, { url }: Exchange): Answer | undefined {
  const { leader, leadingTerm } = leadership;
  if (leadingTerm !== undefined) return undefined;
  const peer = leader === undefined ? undefined : peers.findByName(leader);
  if (peer === undefined) {
    throw apiError('ServiceUnavailable', 'the cluster has no leader now', { retryAfterSeconds: 1 });
  }
  const elsewhere: Elsewhere = { leaderAddress: peer.address };
  return jsonAnswer(307, elsewhere, { location: `https://${peer.address}${url.pathname}` });
}
