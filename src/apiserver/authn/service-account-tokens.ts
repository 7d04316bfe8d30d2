import { hkdfSync, randomUUID } from 'node:crypto';
import { SignJWT, jwtVerify } from 'jose';
import { secrets, serviceAccounts, type Secret } from '../../api/builtin.ts';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import { type User, unauthorized, userOfAccount } from './user.ts';

export const serviceAccountIssuer = 'https://kubernetes.default.svc';

/** The ServiceAccount that a token is issued for. */
export interface TokenBearer {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface TokenRequest extends TokenBearer {
  readonly audiences: readonly string[];
  readonly expirationSeconds: number;
  /** The token is valid only while this Secret exists. */
  readonly boundSecret?: SecretName;
}

interface SecretName {
  readonly name: string;
  readonly uid: string;
}

export interface IssuedToken {
  readonly token: string;
  readonly expiresAtMs: number;
}

export interface ServiceAccountTokens {
  issue(request: TokenRequest): Promise<IssuedToken>;
  /** Issues a token that does not expire. It is valid while that Secret holds it under `token`. */
  issueFor(secret: SecretName, bearer: TokenBearer): Promise<string>;
  /** Returns the token's user if its ServiceAccount exists. Throws `Unauthorized`. */
  verify(token: string, audiences?: readonly string[]): Promise<User>;
}

interface Claims {
  readonly namespace: string;
  readonly serviceaccount: { readonly name: string; readonly uid: string };
  readonly secret?: SecretName;
}

interface ReadToken {
  readonly claims: Claims;
  readonly isLasting: boolean;
}

/**
 * Only the cluster's API servers issue and verify these tokens, so a symmetric key is enough. It is derived with HKDF (RFC
 * 5869) from the CA's key, which every member has.
 */
export function deriveTokenKey(authorityKeyPem: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', authorityKeyPem, '', 'muster service account tokens', 32));
}

/** The first key signs, and all of them verify. There is a second key during a CA rotation. */
export type TokenKeys = () => readonly [Uint8Array, ...Uint8Array[]];

/** Issues tokens in Kubernetes' format. Nothing is stored for them: deleting the object that one is bound to revokes it. */
export function createServiceAccountTokens(
  keys: TokenKeys,
  { store, clock }: { readonly store: StoreReader; readonly clock: Clock },
): ServiceAccountTokens {
  return {
    async issue({ audiences, expirationSeconds, boundSecret, ...bearer }) {
      const nowSeconds = Math.floor(clock.now() / 1_000);
      const token = await describeToken(bearer, boundSecret, audiences)
        .setIssuedAt(nowSeconds)
        .setNotBefore(nowSeconds)
        .setExpirationTime(nowSeconds + expirationSeconds)
        .sign(keys()[0]);
      return { token, expiresAtMs: (nowSeconds + expirationSeconds) * 1_000 };
    },

    // This token has no timestamps, or it would not be valid yet on a member whose clock is behind.
    issueFor: (secret, bearer) => describeToken(bearer, secret, []).sign(keys()[0]),

    async verify(token, audiences = [serviceAccountIssuer]) {
      const { claims, isLasting } = await readToken(token, keys(), audiences, clock);
      const { namespace, serviceaccount, secret } = claims;
      const account = find(store, serviceAccounts, namespace, serviceaccount);
      const holder = secret === undefined ? undefined : find(store, secrets, namespace, secret);
      const isRevoked = account === undefined || (secret !== undefined && holder === undefined);
      if (isRevoked || (isLasting && !holds(holder, token))) throw unauthorized();
      return { ...userOfAccount(namespace, serviceaccount.name), uid: serviceaccount.uid };
    },
  };
}

function describeToken(
  { namespace, name, uid }: TokenBearer,
  secret: SecretName | undefined,
  audiences: readonly string[],
): SignJWT {
  const claims: Claims = {
    namespace,
    serviceaccount: { name, uid },
    ...(secret === undefined ? {} : { secret }),
  };
  return new SignJWT({ 'kubernetes.io': claims })
    .setProtectedHeader({ alg: 'HS256' })
    .setIssuer(serviceAccountIssuer)
    .setSubject(`system:serviceaccount:${namespace}:${name}`)
    .setAudience(audiences.length === 0 ? [serviceAccountIssuer] : [...audiences])
    .setJti(randomUUID());
}

async function readToken(
  token: string,
  keys: readonly Uint8Array[],
  audiences: readonly string[],
  clock: Clock,
): Promise<ReadToken> {
  for (const key of keys) {
    try {
      const { payload } = await jwtVerify(token, key, {
        algorithms: ['HS256'],
        issuer: serviceAccountIssuer,
        audience: [...audiences],
        currentDate: new Date(clock.now()),
        requiredClaims: ['sub', 'kubernetes.io'],
      });
      const claims = payload['kubernetes.io'] as Claims; // signed by us
      return { claims, isLasting: payload.exp === undefined };
    } catch {
      // Try the next key, because the token may have been signed with another one.
    }
  }
  // The error is the same for every cause, so that an attacker learns nothing.
  throw unauthorized();
}

/** Returns the object only if it has this uid and is not being deleted. */
function find<T extends KubernetesObject>(
  store: StoreReader,
  resource: Resource<T>,
  namespace: string,
  { name, uid }: SecretName,
): T | undefined {
  const object = viewStore(store).get(resource, { namespace, name });
  return object?.metadata.uid === uid && object.metadata.deletionTimestamp === undefined ? object : undefined;
}

/** Removing the token from its Secret revokes it. That is the only way to rotate a leaked one. */
function holds(secret: Secret | undefined, token: string): boolean {
  return secret?.data?.['token'] === encodeSecretText(token);
}
