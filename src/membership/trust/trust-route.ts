import { apiError } from '../../api/api-error.ts';
import { encodeJoinToken, JoinTokenError } from '../../api/formats/join-token.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { issueJoinToken } from '../client/issue-join-token.ts';
import { trustPath, type TrustResponse, type TrustRequest } from '../client/fetch-token.ts';
import { redirectUnlessLeader, readJsonPostBody, type LeaderRedirectDeps } from '../member-routes.ts';
import { type PasswordCheck, createPasswordCheck } from './password-check.ts';

export interface TrustRouteDeps extends LeaderRedirectDeps {
  readonly clusterApi: Pick<ClusterApi, 'create' | 'delete' | 'get' | 'list' | 'update'>;
  readonly authority: { readonly certPem: string };
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Creates the route that exchanges the trust password for a join token. Only the leader answers, so that attempts are
 * counted in one place.
 */
export function createTrustRoute(deps: TrustRouteDeps): ExtraRoute {
  const checkPassword = createPasswordCheck(deps);
  return {
    prefix: trustPath,
    isPublic: true,
    handle: (exchange) => answerTrust(deps, checkPassword, exchange),
  };
}

async function answerTrust(
  deps: TrustRouteDeps,
  checkPassword: PasswordCheck,
  exchange: Exchange,
): Promise<HttpResponse> {
  const { authority, clusterApi, clock } = deps;
  const { name, password } = parseTrustRequest(await readJsonPostBody(exchange));
  const elsewhere = redirectUnlessLeader(deps, exchange);
  if (elsewhere !== undefined) return elsewhere;
  await checkPassword(password, exchange.log.address, exchange.signal);
  try {
    const token = await issueJoinToken(
      { clusterApi, caPem: authority.certPem, clock },
      name,
      exchange.signal,
    );
    const answer: TrustResponse = { token: encodeJoinToken(token) };
    deps.logger.info({ member: name, from: exchange.log.address }, 'issued a token for the trust password');
    return jsonResponse(200, answer);
  } catch (error) {
    if (error instanceof JoinTokenError) throw apiError('Conflict', error.message);
    throw error;
  }
}

function parseTrustRequest(body: unknown): TrustRequest {
  const { name, password } = (body ?? {}) as Readonly<Record<string, unknown>>; // the fields are checked below
  if (typeof name === 'string' && typeof password === 'string') return { name, password };
  throw apiError('BadRequest', 'the body must be {name, password}');
}
