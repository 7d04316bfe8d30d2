import { jwtVerify, type JWTPayload } from 'jose';
import type { ClusterOidc } from '../../api/generated/cluster.ts';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { TokenIssuer } from './bearer-token.ts';
import { discoverProvider, type OidcProvider } from './oidc-provider.ts';
import { type User, authenticatedGroup, unauthorized } from './user.ts';

/** The identity provider's settings, from `Cluster.spec.oidc`. */
export type OidcSettings = Readonly<ClusterOidc>;

export interface OidcDeps {
  /** Returns the current settings. */
  readonly settings: () => OidcSettings | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface OidcIssuer extends TokenIssuer {
  discover(settings: OidcSettings): Promise<OidcProvider>;
}

// Only asymmetric algorithms, because a secret shared with the provider would not prove who signed.
const algorithms = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512', 'EdDSA'];
// As in Kubernetes, clock skew is tolerated only for `nbf`: the provider's clock may be ahead, but a token never outlives
// `exp`.
const notBeforeToleranceSeconds = 300;
const reserved = 'system:';

/**
 * Verifies OpenID Connect ID tokens as Kubernetes does. The provider's keys are fetched every ten minutes, and when a token
 * names an unknown key. While the provider is down, the known keys keep working.
 */
export function createOidcIssuer({ settings, clock, logger }: OidcDeps): OidcIssuer {
  const held: { for?: string; provider?: Promise<OidcProvider> } = {};

  const discover = (current: OidcSettings): Promise<OidcProvider> => {
    const identity = JSON.stringify([current.issuerURL, current.caBundle]);
    if (held.for !== identity || held.provider === undefined) {
      held.for = identity;
      const onStale = (error: unknown): void => {
        const fields = { issuer: current.issuerURL, reason: describeError(error) };
        logger.info(fields, "cannot refresh the identity provider's keys; the known ones stay in use");
      };
      held.provider = discoverProvider(current, { clock, onStale }).catch((error: unknown) => {
        // Let the next token retry, so that one failed request does not lock out all users.
        delete held.provider;
        throw error;
      });
    }
    return held.provider;
  };

  return {
    discover,
    issuer: () => settings()?.issuerURL,
    async verify(token) {
      const current = settings();
      if (current === undefined) throw unauthorized();
      try {
        const { payload } = await jwtVerify(token, (await discover(current)).keys, {
          algorithms,
          issuer: current.issuerURL,
          audience: current.clientID,
          currentDate: new Date(clock.now()),
          clockTolerance: notBeforeToleranceSeconds,
          requiredClaims: ['exp'],
        });
        if ((payload.exp ?? 0) * 1_000 <= clock.now()) throw new Error('the token has expired');
        return userOf(payload, current);
      } catch (error) {
        logger.info({ issuer: current.issuerURL, reason: describeError(error) }, 'an ID token was refused');
        throw unauthorized();
      }
    },
  };
}

/** Follows Kubernetes: the name gets a prefix unless that is disabled, and an email marked as unverified is rejected. */
export function userOf(payload: JWTPayload, settings: OidcSettings): User {
  const claim = settings.usernameClaim ?? 'sub';
  const given = payload[claim];
  if (typeof given !== 'string' || given === '') throw new Error(`the token has no claim ${claim}`);
  // Some providers send this claim as text.
  const { email_verified: verified = true } = payload;
  if (claim === 'email' && verified !== true && verified !== 'true')
    throw new Error('the email address is not verified');
  const byDefault = claim === 'email' ? '-' : `${settings.issuerURL}#`;
  const prefix = settings.usernamePrefix ?? byDefault;
  const name = `${prefix === '-' ? '' : prefix}${given}`;
  const groups = groupsOf(payload, settings);
  const stolen = [name, ...groups].find((text) => text.startsWith(reserved));
  // Names with this prefix are reserved for the cluster, so a provider must not be able to assign them.
  if (stolen !== undefined) throw new Error(`the token claims to be ${stolen}`);
  return { name, groups: [...groups, authenticatedGroup] };
}

function groupsOf(payload: JWTPayload, settings: OidcSettings): readonly string[] {
  const { groupsClaim, groupsPrefix = '', groupMappings = [] } = settings;
  if (groupsClaim === undefined) return [];
  const claim = payload[groupsClaim];
  const list: readonly unknown[] = Array.isArray(claim) ? claim : [claim];
  const claimed = new Set(list.filter((group) => typeof group === 'string'));
  const mapped = groupMappings.flatMap(({ providerGroup, groups }) =>
    claimed.has(providerGroup) ? groups : [],
  );
  return [...new Set([...[...claimed].map((group) => groupsPrefix + group), ...mapped])];
}
