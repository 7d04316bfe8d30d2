import { X509Certificate } from 'node:crypto';
import { decodeJwt, type JWTPayload } from 'jose';
import { apiError, ignoreReasons } from '../../api/api-error.ts';
import { controllersGroup, membersGroup } from '../../api/names.ts';
import { memoize } from '../../base/memoize.ts';
import type { TokenAuthenticator } from '../authn/bearer-token.ts';
import { keyFingerprint } from '../authn/client-certificate.ts';
import type { IdentityCache } from '../authn/identities.ts';
import { type OidcSettings, userOf } from '../authn/oidc.ts';
import type { User } from '../authn/user.ts';

/**
 * The credential that a session was created from. It is rechecked on every request, so a session never grants more than it
 * does.
 */
export type Credential =
  | { readonly by: 'Certificate'; readonly user: User; readonly authorityKey: string }
  | { readonly by: 'SingleSignOn'; readonly claims: JWTPayload; readonly clientID: string }
  | { readonly by: 'Token'; readonly token: string };

export interface VerifiedCredential {
  readonly credential: Credential;
  readonly user: User;
  /** When the credential expires. */
  readonly untilMs: number;
}

export interface CredentialDeps {
  readonly authorities: () => readonly string[];
  readonly identities: IdentityCache;
  readonly authenticateToken: TokenAuthenticator;
  readonly oidcSettings: () => OidcSettings | undefined;
}

/** Returns the credential's current user, or undefined if it is no longer valid. */
export async function checkCredential(
  credential: Credential,
  deps: CredentialDeps,
): Promise<User | undefined> {
  switch (credential.by) {
    case 'Certificate': {
      const { user, authorityKey } = credential;
      if (!listKeys(deps.authorities()).includes(authorityKey)) return undefined;
      return user.uid === undefined ? user : deps.identities.find(user.name, user.uid);
    }
    case 'Token':
      return deps.authenticateToken(credential.token).catch(ignoreReasons('Unauthorized'));
    case 'SingleSignOn':
      return checkClaims(credential, deps.oidcSettings());
  }
}

/** The token must already have been verified. */
export function credentialFromToken(token: string, user: User): VerifiedCredential {
  return { credential: { by: 'Token', token }, user, untilMs: (decodeJwt(token).exp ?? Infinity) * 1_000 };
}

/** Members and links cannot get a session: their keys are revoked by other means, which a session would outlive. */
export function credentialFromCertificate(
  certificate: X509Certificate,
  user: User,
  { authorities }: Pick<CredentialDeps, 'authorities'>,
): VerifiedCredential {
  const authority = authorities()
    .map((pem) => new X509Certificate(pem))
    .find((one) => certificate.checkIssued(one) && certificate.verify(one.publicKey));
  if (authority === undefined || user.groups.some((name) => [membersGroup, controllersGroup].includes(name)))
    throw apiError(
      'Forbidden',
      `${user.name} is a cluster component; create a login for a person with "muster auth add"`,
    );
  const credential = { by: 'Certificate', user, authorityKey: keyFingerprint(authority) } as const;
  return { credential, user, untilMs: certificate.validToDate.getTime() };
}

function checkClaims(
  { claims, clientID }: Credential & { readonly by: 'SingleSignOn' },
  settings: OidcSettings | undefined,
): User | undefined {
  if (settings === undefined || settings.issuerURL !== claims.iss || settings.clientID !== clientID)
    return undefined;
  try {
    return userOf(claims, settings);
  } catch {
    return undefined; // The settings have changed, and require a claim that the token lacks.
  }
}

// Memoized, because parsing certificates costs more than most requests.
const listKeys = memoize((pems: readonly string[]) =>
  pems.map((pem) => keyFingerprint(new X509Certificate(pem))),
);
