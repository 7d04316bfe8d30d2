import type { TLSSocket } from 'node:tls';
import { apiError } from '../../api/api-error.ts';
import { clusterLinks, members } from '../../api/generated/resources.ts';
import { acceptsInboundRequests } from '../../api/link/link.ts';
import { viewStore, type StoreView } from '../../apiserver/admission/store-view.ts';
import { readPeerKeySha256 } from '../../apiserver/authn/links.ts';
import { connectionOf, type Exchange } from '../../apiserver/http/exchange.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import { parseSmallJson } from '../../base/json-limits.ts';
import { asObject } from '../../base/json-object.ts';
import type { Logger } from '../../base/logger.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { readJsonPostBody } from '../member-routes.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';
import { createAttemptLimit, type AttemptLimit, type AttemptPolicy } from '../trust/attempt-limit.ts';
import { listDeclaredKeys, readKeyUse } from './declared-key.ts';
import { issueJoinTicket } from './join-ticket.ts';
import {
  keyPath,
  proveMessage,
  readChannelBinding,
  stretchKey,
  verifyMessage,
  type KeyMessage,
  type KeyPurpose,
} from './key-proof.ts';
import { acceptLinkOffer } from './link-key.ts';
import type { UsedKeysApi } from './used-keys.ts';

export interface KeyRouteDeps {
  readonly store: StoreReader;
  /** Authenticates as a controller. */
  readonly clusterApi: UsedKeysApi;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
  readonly authority: KeyedCertificate;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A key that the caller may have, and what it then gets. */
interface Candidate {
  readonly key: string;
  readonly answer: (content: KeyMessage, callerKey: string, signal: AbortSignal) => object | Promise<object>;
}

// The waits are short, because a host or a cluster that comes before its manifest fails too, and must get in soon after it.
const attemptPolicy: AttemptPolicy = { freeFailures: 5, longestWaitMs: 4_000, failuresPerMinute: 600 };
// Every rejection takes this long, so that its timing does not show whether a key was tried.
const rejectionMs = 250;

/** Creates the route at which hosts and other clusters prove a pre-shared key. Any member can answer. */
export function createKeyRoute(deps: KeyRouteDeps): ExtraRoute {
  const limit = createAttemptLimit(deps.clock, attemptPolicy);
  return { prefix: keyPath, isPublic: true, handle: (exchange) => answerKey(deps, limit, exchange) };
}

async function answerKey(deps: KeyRouteDeps, limit: AttemptLimit, exchange: Exchange): Promise<HttpResponse> {
  const { clock, logger } = deps;
  const { signal, log, url } = exchange;
  const from = log.address ?? 'unknown';
  const purpose = (['join', 'link'] as const).find((one) => url.pathname === `${keyPath}/${one}`);
  if (purpose === undefined) throw apiError('NotFound', 'there is no such path');
  const body = await readJsonPostBody(exchange);
  const connection = connectionOf(exchange.request);
  const callerKey = readPeerKeySha256(connection);
  if (callerKey === undefined) throw apiError('BadRequest', 'this path requires a client certificate');
  const binding = readChannelBinding(connection as TLSSocket); // only TLS has client certificates
  const startMs = clock.monotonicMs();
  requireTurn(limit, from);
  const candidates = await Promise.all(
    listCandidates(deps, purpose, body).map(async (one) => ({ ...one, secret: await stretchKey(one.key) })),
  );
  // Nothing is awaited between this check and the count, so that parallel requests get no additional guesses.
  requireTurn(limit, from);
  for (const { secret, answer } of candidates) {
    const content = verifyMessage({ secret, binding, purpose, direction: 'request' }, body);
    if (content === undefined) continue;
    const response = await answer(content, callerKey, signal);
    return jsonResponse(200, proveMessage({ secret, binding, purpose, direction: 'response' }, response));
  }
  limit.failed(from);
  logger.info({ from, purpose }, 'received a proof that matches no pre-shared key');
  await clock.sleep(Math.max(0, startMs + rejectionMs - clock.monotonicMs()), signal);
  // The message is the same for every cause, so that it reveals no names.
  throw apiError('Forbidden', 'the key is wrong, or is not declared yet');
}

function requireTurn(limit: AttemptLimit, address: string): void {
  const retryAfterSeconds = Math.ceil(limit.waitMs(address) / 1_000);
  if (retryAfterSeconds > 0)
    throw apiError('TooManyRequests', 'too many wrong or undeclared keys', { retryAfterSeconds });
}

function listCandidates(deps: KeyRouteDeps, purpose: KeyPurpose, body: unknown): readonly Candidate[] {
  const view = viewStore(deps.store);
  return purpose === 'join' ? listMemberCandidates(deps, view, body) : listLinkCandidates(deps, view);
}

function listMemberCandidates(deps: KeyRouteDeps, view: StoreView, body: unknown): readonly Candidate[] {
  const { message } = asObject(body);
  const { name } = asObject(typeof message === 'string' ? parseSmallJson(message) : undefined);
  const member = typeof name === 'string' ? view.get(members, { name }) : undefined;
  return listDeclaredKeys(view, member === undefined ? [] : [member]).map(({ key, id, holder }) => ({
    key,
    answer: (_content, hostKey) => issueJoinTicket(deps, view, { member: holder, id, hostKey }),
  }));
}

/** The caller does not know this cluster's name for it, so the key selects the link. */
function listLinkCandidates({ clusterApi }: KeyRouteDeps, view: StoreView): readonly Candidate[] {
  const links = view
    .list(clusterLinks)
    .filter((link) => acceptsInboundRequests(link) && link.metadata.deletionTimestamp === undefined);
  const declared = listDeclaredKeys(view, links);
  return declared.map(({ key, id, holder }) => ({
    key,
    answer(content, callerKey, signal) {
      // If several links name the key, it belongs to the one that has used it.
      const { uid } = readKeyUse(view, id) ?? {};
      const link = declared.find((one) => one.id === id && one.holder.metadata.uid === uid)?.holder ?? holder;
      return acceptLinkOffer(clusterApi, view, { link, id, content, callerKey }, signal);
    },
  }));
}
