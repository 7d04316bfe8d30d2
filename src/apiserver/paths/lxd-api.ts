import { once } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { apiError, ignoreReasons } from '../../api/api-error.ts';
import { createDeadline } from '../../base/deadline.ts';
import { isCrossSite } from '../../base/net/is-cross-site.ts';
import type { PeerCertificateSource } from '../../base/net/read-peer-certificate.ts';
import { serverNameOf } from '../authn/links.ts';
import { impersonate } from '../authn/impersonation.ts';
import { type User, anonymousUser } from '../authn/user.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { FlowControl } from '../flow/flow-control.ts';
import { type HttpResponse, jsonResponse } from '../http/response.ts';
import { statusOfError } from '../http/error-status.ts';
import { type Exchange, abortResponse, connectionOf } from '../http/exchange.ts';
import type { RequestInfo } from '../http/request-info.ts';
import { asUpgrade } from '../http/upgrade.ts';
import type { InitialSync } from '../registry/fresh-state.ts';
import { endWhenForbidden } from '../verbs/watch/end-when-forbidden.ts';
import { originOf } from '../web/cross-site.ts';
import { type AuthenticateDeps, authenticateWithoutCookie } from '../web/authenticate-sender.ts';

/** LXD's API on the HTTPS port. It authorizes nothing itself: it sends ordinary requests as the user. */
export interface LxdHandler {
  isEnabled(): boolean;
  /** Called after the member's certificate or the CA has changed. */
  refreshCertificates(): void;
  /** Writes the response. `user` is undefined for an untrusted client. */
  serve(exchange: Exchange, user: User | undefined, checks: WebSocketCredentialChecks): Promise<void>;
}

/** Resolves with whether a credential is still valid, with the same groups. */
type CredentialCheck = () => Promise<boolean>;

/** Ties a websocket that was opened with only an operation's secret to the credential that started the operation. */
export interface WebSocketCredentialChecks {
  /** Returns a check of this request's credential that still works after its connection has closed. */
  readonly keepCredential: () => CredentialCheck;
  /** Closes this request once `check`, the credential check of another request, fails. */
  readonly dependOnCredential: (check: CredentialCheck) => void;
}

interface LxdDeps extends AuthenticateDeps {
  readonly authorizer: Authorizer;
  readonly flow: FlowControl;
  readonly firstSight: InitialSync;
}

const firstSightMs = 30_000;

export function isLxdPath(path: string): boolean {
  return path === '/1.0' || path.startsWith('/1.0/');
}

/** Runs the stages of a request below `/1.0`. Errors use LXD's envelope, because its clients cannot parse a Status. */
export async function serveLxdRequest(
  exchange: Exchange,
  info: RequestInfo,
  lxd: LxdHandler,
  deps: LxdDeps,
): Promise<HttpResponse | undefined> {
  try {
    refuseCrossSite(exchange);
    await serve(exchange, await admit(exchange, info, lxd, deps), lxd, deps);
    return undefined;
  } catch (error) {
    const status = statusOfError(error);
    if (status === undefined || exchange.response.headersSent) throw error;
    const unused = { status: '', status_code: 0, operation: '', metadata: null };
    const { code = 500, message } = status;
    return jsonResponse(code, { type: 'error', ...unused, error_code: code, error: message });
  }
}

/** pylxd sends the WebSocket's own `wss://` address as its origin, which no web page can have. */
function refuseCrossSite({ request }: Exchange): void {
  const origin = request.headers.origin?.replace(/^wss:/, 'https:');
  if (isCrossSite({ ...request.headers, origin }, originOf(request)))
    throw apiError('Forbidden', 'cross-site request refused');
}

async function admit(
  exchange: Exchange,
  info: RequestInfo,
  lxd: LxdHandler,
  deps: LxdDeps,
): Promise<User | undefined> {
  const { log, body, signal } = exchange;
  // Until the client is known, it has the limits of an unauthenticated one.
  log.leave = deps.flow.enterUnauthenticated(log.address ?? '');
  using deadline = createDeadline(deps.clock, firstSightMs, 'reading the state of the cluster', signal);
  await deps.firstSight(deadline.signal);
  if (!lxd.isEnabled())
    throw apiError('Forbidden', "LXD's API is disabled on this port; set spec.lxdAPI.https of the Cluster");
  const user = await authenticate(exchange, deps);
  if (user === undefined) return undefined;
  log.user = user.name;
  body.countAs('users', user.name);
  const leaveAsUser = deps.flow.enter(user, info, true);
  log.leave();
  log.leave = leaveAsUser;
  return user;
}

/** Returns undefined for a client without a valid credential, which LXD's clients expect to be reported as `untrusted`. */
async function authenticate(
  exchange: Exchange,
  deps: LxdDeps,
  connection?: PeerCertificateSource,
): Promise<User | undefined> {
  const sender = await authenticateWithoutCookie(exchange, deps, connection).catch(
    ignoreReasons('Unauthorized'),
  );
  if (sender === undefined || sender.user === anonymousUser) return undefined;
  exchange.log.sender = sender.user;
  const user = impersonate(sender.user, exchange.request, deps.authorizer);
  if (user !== sender.user) exchange.log.actsAs = user;
  return user;
}

/**
 * Returns when the response or the upgraded connection has closed. Closes it early if the credential becomes invalid or its
 * groups change.
 */
async function serve(
  exchange: Exchange,
  user: User | undefined,
  lxd: LxdHandler,
  deps: LxdDeps,
): Promise<void> {
  const { request, response, signal, log } = exchange;
  const checkOn = (connection?: PeerCertificateSource) => async (): Promise<boolean> =>
    lxd.isEnabled() &&
    isDeepStrictEqual(await authenticate(exchange, deps, connection).catch(() => null), user);
  let check = checkOn();
  const isStillAllowed = (): Promise<boolean> => check();
  const checks: WebSocketCredentialChecks = {
    keepCredential: () => checkOn(copyHandshake(connectionOf(request))),
    dependOnCredential(other) {
      check = other;
      // A websocket with a valid operation secret is no longer anonymous, so it releases its flow control slot. The limit on
      // a user's operations bounds the number of such websockets.
      asUpgrade(response)?.once('taken', () => log.leave?.());
    },
  };
  const stop = endWhenForbidden(deps.clock, { isStillAllowed }, () => {
    if (asUpgrade(response) === undefined) abortResponse(response);
    else request.socket.destroy();
  });
  try {
    await lxd.serve(exchange, user, checks);
    if (!signal.aborted) await once(signal, 'abort');
  } finally {
    stop();
  }
}

/** Copies a connection's client certificate and SNI name, so that it can be authenticated again after it has closed. */
function copyHandshake(
  connection: PeerCertificateSource | undefined,
): PeerCertificateSource & { readonly servername: string } {
  const certificate = connection?.getPeerCertificate() ?? null;
  return { getPeerCertificate: () => certificate, servername: serverNameOf(connection) };
}
