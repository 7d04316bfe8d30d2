import { apiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { encodeJoinToken, JoinTokenError } from '../../api/formats/join-token.ts';
import { jsonAnswer, type Answer } from '../../apiserver/http/answer.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { issueJoinToken } from '../client/issue-join-token.ts';
import { isTrustPassword, trustPasswordPlace } from '../client/trust-password.ts';
import { trustPath, type TrustAnswer, type TrustRequest } from '../client/fetch-token.ts';
import { answerElsewhere, readPosted, type LedDeps } from '../member-routes.ts';
import { createAttemptLimit, type AttemptLimit } from './attempt-limit.ts';

export interface TrustRouteDeps extends LedDeps {
  readonly clusterApi: Pick<ClusterApi, 'create' | 'delete' | 'get' | 'list' | 'update'>;
  readonly authority: { readonly certPem: string };
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Attempts {
  readonly limit: AttemptLimit;
  /** Only one password is checked at a time, because each check takes 16 MiB and a CPU core. */
  isLooking: boolean;
}

/**
 * Creates the route that exchanges the trust password for a join token. Only the leader answers, so that attempts are
 * counted in one place.
 */
export function createTrustRoute(deps: TrustRouteDeps): ExtraRoute {
  const attempts: Attempts = { limit: createAttemptLimit(deps.clock), isLooking: false };
  return { prefix: trustPath, isPublic: true, handle: (exchange) => answerTrust(deps, attempts, exchange) };
}

async function answerTrust(deps: TrustRouteDeps, attempts: Attempts, exchange: Exchange): Promise<Answer> {
  const { authority, clusterApi, clock } = deps;
  const { name, password } = parseTrustRequest(await readPosted(exchange));
  const elsewhere = answerElsewhere(deps, exchange);
  if (elsewhere !== undefined) return elsewhere;
  await checkPassword(deps, attempts, password, exchange);
  try {
    const token = await issueJoinToken(
      { clusterApi, caPem: authority.certPem, clock },
      name,
      exchange.signal,
    );
    const answer: TrustAnswer = { token: encodeJoinToken(token) };
    deps.logger.info({ member: name, from: exchange.log.address }, 'issued a token for the trust password');
    return jsonAnswer(200, answer);
  } catch (error) {
    if (error instanceof JoinTokenError) throw apiError('Conflict', error.message);
    throw error;
  }
}

async function checkPassword(
  { clusterApi, logger }: TrustRouteDeps,
  attempts: Attempts,
  password: string,
  { log: { address = 'unknown' }, signal }: Exchange,
): Promise<void> {
  const { limit } = attempts;
  const waitMs = limit.waitMs(address);
  if (waitMs > 0) {
    const retryAfterSeconds = Math.ceil(waitMs / 1_000);
    const message = `too many wrong passwords: try again in ${retryAfterSeconds} s`;
    throw apiError('TooManyRequests', message, { retryAfterSeconds });
  }
  if (attempts.isLooking) {
    throw apiError('TooManyRequests', 'another password is being checked', { retryAfterSeconds: 1 });
  }
  attempts.isLooking = true;
  try {
    const secret = await clusterApi.get(secrets, trustPasswordPlace, signal);
    if (await isTrustPassword(secret, password)) {
      limit.succeeded(address);
      return;
    }
  } finally {
    attempts.isLooking = false;
  }
  limit.failed(address);
  logger.warn({ from: address }, 'a host sent a wrong trust password');
  // The message is the same if no password is set, so that an attacker learns nothing.
  throw apiError('Forbidden', 'the cluster rejected this password');
}

function parseTrustRequest(body: unknown): TrustRequest {
  const { name, password } = (body ?? {}) as Readonly<Record<string, unknown>>; // the fields are checked below
  if (typeof name === 'string' && typeof password === 'string') return { name, password };
  throw apiError('BadRequest', 'the body must be {name, password}');
}
