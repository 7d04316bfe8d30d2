import type { SessionState, SignInCode } from '../../api/access/web-session.ts';
import { apiError, ignoreReasons } from '../../api/api-error.ts';
import { sessions as resource } from '../../api/generated/resources.ts';
import { parseSmallJson } from '../../base/json-limits.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { readCookie } from '../../base/net/read-cookie.ts';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import { anonymousUser, unauthorized } from '../authn/user.ts';
import { parseMediaType } from '../http/accept.ts';
import { connectionOf, type Exchange, headerOf } from '../http/exchange.ts';
import { readBody } from '../http/request-body.ts';
import { sessionCookie, setCookie } from './cookies.ts';
import {
  type CredentialDeps,
  type VerifiedCredential,
  credentialFromCertificate,
  credentialFromToken,
} from './credentials.ts';
import {
  waitForCacheSync,
  authenticateSender,
  type AuthenticateDeps,
  type AuthenticatedSender,
} from './authenticate-sender.ts';
import { deleteSession, findSession, listSessions } from './session-store.ts';
import { sessionNameOfSecret } from './sessions.ts';

export interface SessionRouteDeps extends CredentialDeps, AuthenticateDeps {
  readonly store: WritableStore;
  readonly memberName: string;
  readonly version: string;
}

const maxSecretLength = 16_384;

export async function showSession(exchange: Exchange, deps: SessionRouteDeps): Promise<SessionState> {
  const [sender, hasQuorum] = await Promise.all([
    authenticateSender(exchange, deps).catch(ignoreReasons('Unauthorized')),
    waitForCacheSync(deps, exchange.signal),
  ]);
  return describe(sender, hasQuorum, deps);
}

export async function signIn(exchange: Exchange, deps: SessionRouteDeps): Promise<SessionState> {
  const { code, token } = await readSecrets(exchange);
  await requireQuorum(exchange, deps);
  const proof =
    code === undefined ? await checkToken(token ?? '', deps) : await deps.sessions.find('code', code);
  if (code !== undefined && proof !== undefined) await refuseTakeover(exchange, proof, deps);
  return describe(await beginSession(exchange, proof, deps), true, deps);
}

/** Prevents login CSRF: an attacker's sign-in link would end the victim's session, and have them work as the attacker. */
async function refuseTakeover(
  exchange: Exchange,
  { user }: VerifiedCredential,
  deps: SessionRouteDeps,
): Promise<void> {
  const { user: present = anonymousUser } =
    (await authenticateSender(exchange, deps).catch(ignoreReasons('Unauthorized'))) ?? {};
  if (present === anonymousUser || present.name === user.name) return;
  throw apiError(
    'Conflict',
    `this link signs in as ${user.name}, but you are signed in as ${present.name}: if you created the link yourself, sign out first`,
  );
}

/** Starts a session and sets its cookie. Ends the browser's previous session. */
export async function beginSession(
  exchange: Exchange,
  proof: VerifiedCredential | undefined,
  deps: SessionRouteDeps,
): Promise<AuthenticatedSender> {
  const begun = proof && (await deps.sessions.begin(exchange, 'cookie', proof));
  if (proof === undefined || begun === undefined)
    throw apiError(
      'Unauthorized',
      'this link was already used or is older than five minutes: create a new one with "muster ui --link"',
    );
  note(exchange, proof);
  await endOwn(exchange, deps);
  setCookie(exchange, sessionCookie, begun.secret);
  return { user: proof.user, session: begun.session };
}

/** Always deletes the cookie, which is all that can be done without quorum. */
export async function signOut(exchange: Exchange, deps: SessionRouteDeps): Promise<SessionState> {
  const sender = await authenticateSender(exchange, deps).catch(ignoreReasons('Unauthorized'));
  if (sender !== undefined) note(exchange, sender);
  setCookie(exchange, sessionCookie, '');
  const hasQuorum = await waitForCacheSync(deps, exchange.signal);
  if (hasQuorum) await endOwn(exchange, deps);
  return describe(sender?.session === undefined ? sender : undefined, hasQuorum, deps);
}

/** Issues a sign-in code. Refused with a cookie or `--as`: the code would outlive the session or the impersonation. */
export async function issueSignInCode(exchange: Exchange, deps: SessionRouteDeps): Promise<SignInCode> {
  await requireQuorum(exchange, deps);
  const { user, token, session } = await requireSender(exchange, deps);
  const { request } = exchange;
  const connection = connectionOf(request);
  const certificate = connection === undefined ? undefined : readPeerCertificate(connection);
  const byToken = token === undefined ? undefined : credentialFromToken(token, user);
  const isOwn = session === undefined && headerOf(request, 'impersonate-user') === undefined;
  const proof = byToken ?? (certificate && credentialFromCertificate(certificate, user, deps));
  const begun = isOwn && proof !== undefined ? await deps.sessions.begin(exchange, 'code', proof) : undefined;
  if (begun === undefined)
    throw apiError(
      'Forbidden',
      'creating a link requires your own certificate or token, without a cookie or impersonation',
    );
  return { code: begun.secret, expiresAt: begun.session.spec.expiresAt };
}

export async function listOwnSessions(exchange: Exchange, deps: SessionRouteDeps): Promise<object> {
  const { user } = await requireSender(exchange, deps);
  const own = listSessions(deps.store).filter(({ session }) => session.spec.user === user.name);
  return { apiVersion: resource.apiVersion, kind: 'SessionList', items: own.map(({ session }) => session) };
}

export async function deleteOwnSession(
  exchange: Exchange,
  deps: SessionRouteDeps,
  name: string,
): Promise<object> {
  const { user } = await requireSender(exchange, deps);
  await requireQuorum(exchange, deps);
  if (findSession(deps.store, name)?.session.spec.user !== user.name)
    throw apiError('NotFound', `${user.name} has no such session`);
  await deleteSession(deps.store, name, exchange.signal);
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success' };
}

export async function requireQuorum({ signal }: Exchange, { store }: SessionRouteDeps): Promise<void> {
  if (store.leadership.leader === undefined) {
    const message =
      'this member has no quorum, so you cannot sign in or out; "muster ui" works without a session';
    throw apiError('ServiceUnavailable', message);
  }
  await store.readBarrier(signal);
}

async function endOwn({ request, signal }: Exchange, { store }: SessionRouteDeps): Promise<void> {
  const name = sessionNameOfSecret('cookie', readCookie(request.headers, sessionCookie.name) ?? '');
  if (findSession(store, name) !== undefined) await deleteSession(store, name, signal);
}

async function requireSender(exchange: Exchange, deps: SessionRouteDeps): Promise<AuthenticatedSender> {
  const sender = await authenticateSender(exchange, deps);
  if (sender.user === anonymousUser) throw unauthorized();
  note(exchange, sender);
  return sender;
}

async function checkToken(
  token: string,
  { authenticateToken }: SessionRouteDeps,
): Promise<VerifiedCredential> {
  const user = await authenticateToken(token).catch(ignoreReasons('Unauthorized'));
  if (user !== undefined) return credentialFromToken(token, user);
  const advice = 'create one with "kubectl create token ACCOUNT"';
  throw apiError('Unauthorized', `the token is expired or not valid for this cluster: ${advice}`);
}

/** Accepts only JSON. A form on another site could send other content types, even from a browser that sends no Origin. */
async function readSecrets(exchange: Exchange): Promise<{ readonly code?: string; readonly token?: string }> {
  const isJson = parseMediaType(headerOf(exchange.request, 'content-type') ?? '').type === 'application/json';
  const body = isJson ? parseSmallJson((await readBody(exchange)).toString()) : undefined;
  const given = isJsonObject(body) ? ['code', 'token'].filter((key) => body[key] !== undefined) : [];
  const [key = ''] = given;
  const value = isJsonObject(body) ? body[key] : undefined;
  if (given.length === 1 && typeof value === 'string' && value.length <= maxSecretLength)
    return { [key]: value.trim() };
  throw apiError('BadRequest', 'to sign in, send {"code": "..."} or {"token": "..."} as application/json');
}

/** Records the request's user for the audit log. */
function note({ log }: Exchange, { user }: Pick<AuthenticatedSender, 'user'>): void {
  log.sender = user;
  log.user = user.name;
}

function describe(
  sender: AuthenticatedSender | undefined,
  hasQuorum: boolean,
  deps: SessionRouteDeps,
): SessionState {
  const { user = anonymousUser, session } = sender ?? {};
  return {
    member: deps.memberName,
    version: deps.version,
    hasOidc: deps.oidcSettings() !== undefined,
    hasQuorum,
    ...(user === anonymousUser ? {} : { user: { name: user.name, groups: user.groups } }),
    ...(session === undefined ? {} : { session: session.metadata.name, expiresAt: session.spec.expiresAt }),
  };
}
