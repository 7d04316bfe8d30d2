import type { Session } from '../../api/generated/session.ts';
import type { Clock } from '../../base/clock.ts';
import { succeedsWithin } from '../../base/deadline.ts';
import { readCookie } from '../../base/net/read-cookie.ts';
import type { Store } from '../../consensus/store/store.ts';
import { bearerTokenOf, type TokenAuthenticator } from '../authn/bearer-token.ts';
import type { Authenticator } from '../authn/client-certificate.ts';
import { anonymousUser, unauthorized, type User } from '../authn/user.ts';
import { connectionOf, type Exchange } from '../http/exchange.ts';
import { findInternalConnectionUser } from '../http/internal-listener.ts';
import { sessionCookie } from './cookies.ts';
import type { Sessions } from './sessions.ts';

export interface AuthenticateDeps {
  readonly authenticate: Authenticator;
  readonly authenticateToken: TokenAuthenticator;
  readonly sessions: Sessions;
  readonly store: Store;
  readonly clock: Clock;
}

/** A user, with the credential that authenticated it, unless that is a certificate. */
export interface AuthenticatedSender {
  readonly user: User;
  readonly token?: string;
  readonly session?: Session;
}

const barrierMs = 1_000;

/** Tries the certificate, then the token, then the cookie. The first one that identifies a user wins. */
export async function authenticateSender(
  exchange: Exchange,
  deps: AuthenticateDeps,
): Promise<AuthenticatedSender> {
  const sender = await authenticateWithoutCookie(exchange, deps);
  if (sender.user !== anonymousUser) return sender;
  const secret = readCookie(exchange.request.headers, sessionCookie.name);
  return secret === undefined ? sender : identifyByCookie(exchange, secret, deps);
}

export async function authenticateWithoutCookie(
  { request }: Exchange,
  deps: AuthenticateDeps,
  connection = connectionOf(request),
): Promise<AuthenticatedSender> {
  const certified = findInternalConnectionUser(connection) ?? deps.authenticate(connection);
  if (certified !== anonymousUser) return { user: certified };
  const token = bearerTokenOf(request);
  return token === undefined ? { user: anonymousUser } : { user: await deps.authenticateToken(token), token };
}

async function identifyByCookie(
  exchange: Exchange,
  secret: string,
  deps: AuthenticateDeps,
): Promise<AuthenticatedSender> {
  const { sessions } = deps;
  let found = await sessions.find('cookie', secret);
  // The session may have just been created through another member.
  if (found === undefined && (await waitForCacheSync(deps, exchange.signal)))
    found = await sessions.find('cookie', secret);
  // Do not clear the cookie: a delayed 401 could clear that of a newer session, and without a cookie the page would get a
  // permission error instead of a request to sign in.
  if (found === undefined) throw unauthorized();
  sessions.renew(found);
  return { user: found.user, session: found.session };
}

/** Returns true once this member's cache has all earlier writes. Returns false quickly if there is no quorum. */
export async function waitForCacheSync(
  { store, clock }: Pick<AuthenticateDeps, 'clock' | 'store'>,
  signal: AbortSignal,
): Promise<boolean> {
  if (store.leadership.leader === undefined) return false;
  return succeedsWithin(clock, barrierMs, (until) => store.readBarrier(until), signal);
}
