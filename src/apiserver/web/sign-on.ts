import { createHash, randomBytes } from 'node:crypto';
import { decodeJwt } from 'jose';
import { webPaths } from '../../api/access/web-session.ts';
import { apiError, isApiError } from '../../api/api-error.ts';
import { describeError } from '../../base/describe-error.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import type { Logger } from '../../base/logger.ts';
import { readCookie } from '../../base/net/read-cookie.ts';
import { readClientSecret } from '../authn/oidc-settings.ts';
import type { OidcIssuer, OidcSettings } from '../authn/oidc.ts';
import type { HttpResponse } from '../http/response.ts';
import type { Exchange } from '../http/exchange.ts';
import { setCookie, signOnCookie } from './cookies.ts';
import { originOf } from './cross-site.ts';
import type { StringCipher } from './string-cipher.ts';
import { redirectTo } from './serve-page.ts';
import { beginSession, requireQuorum, type SessionRouteDeps } from './session-routes.ts';

export interface SignOnDeps extends SessionRouteDeps {
  readonly oidc: OidcIssuer;
  readonly seals: StringCipher;
  readonly logger: Logger;
}

/** Stored in a sealed cookie, so that any member can finish a sign-on that another one started. */
interface Attempt {
  readonly issuer: string;
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  readonly callback: string;
  readonly next: string;
}

const purpose = 'sign-on';
// The session's lifetime. The provider is not asked again, so a user that it disables keeps access for up to this long.
const lifeMs = 12 * 3_600_000;
const maxNextLength = 1_500; // the path is stored in a cookie, which holds 4 kB

/** The code flow of OpenID Connect with PKCE, and with a client secret if the settings name one. */
export function startSignOn(exchange: Exchange, deps: SignOnDeps): Promise<HttpResponse> {
  return orBackToLogin(deps, async () => {
    const settings = requireSettings(deps);
    const { authorizationUrl, scopes } = await deps.oidc.discover(settings);
    const url = URL.parse(authorizationUrl ?? '');
    if (url?.protocol !== 'https:') throw new Error('the provider has no https authorization_endpoint');
    const draw = (): string => randomBytes(32).toString('base64url');
    const attempt: Attempt = {
      issuer: settings.issuerURL,
      state: draw(),
      nonce: draw(),
      verifier: draw(),
      callback: `${originOf(exchange.request) ?? ''}${webPaths.callback}`,
      next: readNext(exchange.url.searchParams.get('next')),
    };
    const wanted = ['email', 'profile', ...(settings.groupsClaim === undefined ? [] : ['groups'])];
    const query = {
      response_type: 'code',
      client_id: settings.clientID,
      redirect_uri: attempt.callback,
      state: attempt.state,
      nonce: attempt.nonce,
      code_challenge_method: 'S256',
      code_challenge: createHash('sha256').update(attempt.verifier).digest('base64url'),
      scope: ['openid', ...wanted.filter((scope) => scopes?.includes(scope) ?? scope !== 'groups')].join(' '),
    };
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const untilMs = deps.clock.now() + signOnCookie.lifeMs;
    setCookie(exchange, signOnCookie, await deps.seals.close(purpose, attempt, untilMs));
    return url.href;
  });
}

export function finishSignOn(exchange: Exchange, deps: SignOnDeps): Promise<HttpResponse> {
  return orBackToLogin(deps, async () => {
    const settings = requireSettings(deps);
    const attempt = await readAttempt(exchange, settings, deps);
    setCookie(exchange, signOnCookie, '');
    const query = exchange.url.searchParams;
    const code = query.get('code');
    if (code === null) {
      const why = (query.get('error_description') ?? query.get('error') ?? 'no reason given').slice(0, 300);
      throw apiError('Forbidden', `the identity provider refused the sign-in: ${why}`);
    }
    await requireQuorum(exchange, deps);
    const provider = await deps.oidc.discover(settings);
    const form = {
      grant_type: 'authorization_code',
      code,
      client_id: settings.clientID,
      redirect_uri: attempt.callback,
      code_verifier: attempt.verifier,
    };
    const token = await provider.redeem(form, readClientSecret(deps.store, settings));
    const user = await deps.oidc.verify(token);
    const claims = decodeJwt(token);
    if (claims['nonce'] !== attempt.nonce) throw new Error('the ID token belongs to another sign-in attempt');
    const credential = { by: 'SingleSignOn', claims, clientID: settings.clientID } as const;
    await beginSession(exchange, { credential, user, untilMs: deps.clock.now() + lifeMs }, deps);
    return attempt.next;
  });
}

/** Checks the state. Otherwise an attacker could send a browser here with their own code, and sign it in as the attacker. */
async function readAttempt(
  { request, url }: Exchange,
  { issuerURL }: OidcSettings,
  { seals }: SignOnDeps,
): Promise<Attempt> {
  const opened = await seals.open(purpose, readCookie(request.headers, signOnCookie.name) ?? '');
  const attempt = opened?.content as Attempt | undefined; // nothing else is sealed for this purpose
  if (attempt?.issuer === issuerURL && isSameSecret(attempt.state, url.searchParams.get('state') ?? ''))
    return attempt;
  throw apiError(
    'BadRequest',
    'this sign-in was started in another browser, or more than ten minutes ago: try again',
  );
}

function requireSettings({ oidcSettings }: SignOnDeps): OidcSettings {
  const settings = oidcSettings();
  if (settings !== undefined) return settings;
  throw apiError('BadRequest', 'this cluster has no single sign-on: spec.oidc of the Cluster is not set');
}

/** Returns the requested page if it is one of ours, otherwise the start page. */
function readNext(text: string | null): string {
  const own = 'https://localhost';
  const url = URL.parse(text ?? '', own);
  const next = url?.origin === own ? url.pathname + url.search + url.hash : '';
  return next.startsWith(webPaths.page) && next.length <= maxNextLength ? next : webPaths.page;
}

/** The caller is unauthenticated, so errors between the member and the provider are only logged. */
async function orBackToLogin(
  { logger, memberName }: SignOnDeps,
  run: () => Promise<string>,
): Promise<HttpResponse> {
  try {
    return redirectTo(await run());
  } catch (error) {
    const isTold = isApiError(error, 'BadRequest', 'Forbidden', 'ServiceUnavailable');
    if (!isTold) logger.info({ reason: describeError(error) }, 'a single sign-on failed');
    const text = isTold ? error.message : `single sign-on failed: see the log of member ${memberName}`;
    return redirectTo(`${webPaths.login}#error=${encodeURIComponent(text.toWellFormed())}`);
  }
}
