import { apiError, isApiError } from '../../api/api-error.ts';
import { secrets, type Secret } from '../../api/builtin.ts';
import type { Clock } from '../../base/clock.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import {
  buildJoinTokenSecret,
  hashJoinSecret,
  isTokenIssuedUnderCa,
  nameJoinTokenSecret,
  parseJoinTokenSecret,
  type StoredJoinToken,
} from '../client/join-token-secret.ts';
import { suggestNewToken } from '../../api/formats/join-token.ts';

export interface TokenClaimDeps {
  readonly authority: { readonly certPem: string };
  readonly clusterApi: Pick<ClusterApi, 'delete' | 'get' | 'update'>;
  readonly clock: Clock;
}

export interface PresentedToken {
  readonly name: string;
  readonly secret: string;
  /** Public key of the host that presents it. */
  readonly publicKeySha256: string;
}

interface FoundToken {
  readonly stored: Secret;
  readonly token: StoredJoinToken;
}

/**
 * Looks the token up, and throws if it is invalid. Does not consume it: the caller runs its other checks first, so that a
 * host that is rejected for another reason keeps its token.
 */
export async function findToken(
  { clusterApi, authority }: Omit<TokenClaimDeps, 'clock'>,
  presented: PresentedToken,
  signal: AbortSignal,
): Promise<FoundToken> {
  const stored = await clusterApi.get(secrets, nameJoinTokenSecret(presented.name), signal);
  const token = stored === undefined ? undefined : parseJoinTokenSecret(stored);
  const isRight = isSameSecret(hashJoinSecret(presented.secret), token?.secretSha256 ?? '0'.repeat(64));
  if (stored === undefined || token === undefined || !isRight || token.memberName !== presented.name) {
    throw refuseUnknownToken(presented.name);
  }
  if (!isTokenIssuedUnderCa(token, authority.certPem)) {
    throw refuse(presented.name, "the cluster's CA was rotated after it was created");
  }
  if (token.claimedBy !== undefined && token.claimedBy !== presented.publicKeySha256) {
    throw refuse(presented.name, 'another host has used it');
  }
  return { stored, token };
}

/**
 * Consumes the token. Afterwards only the same host may present it, to complete an interrupted join. An expired token is
 * rejected and deleted.
 */
export async function claimToken(
  { clusterApi, clock }: Omit<TokenClaimDeps, 'authority'>,
  { stored, token }: FoundToken,
  publicKeySha256: string,
  signal: AbortSignal,
): Promise<void> {
  if (token.claimedBy !== undefined) return;
  if (isExpired(token, clock.now())) {
    await clusterApi.delete(
      secrets,
      nameJoinTokenSecret(token.memberName),
      { tombstone: { cause: 'Revoked' } },
      signal,
    );
    throw refuse(token.memberName, `it expired at ${token.expiresAt}`);
  }
  const claimed = buildJoinTokenSecret({ ...token, claimedBy: publicKeySha256 });
  try {
    await clusterApi.update(secrets, { ...claimed, metadata: stored.metadata }, signal);
  } catch (error) {
    if (!isApiError(error, 'Conflict', 'NotFound')) throw error;
    throw refuse(token.memberName, 'another host has used it');
  }
}

export function isExpired({ expiresAt }: StoredJoinToken, nowMs: number): boolean {
  return expiresAt !== '' && !(Date.parse(expiresAt) > nowMs);
}

export function refuseUnknownToken(memberName: string): Error {
  return refuse(memberName, 'it was already used, was replaced by a newer one, or never existed');
}

function refuse(memberName: string, why: string): Error {
  // The same for every name, so that an unauthenticated client does not learn which members exist.
  const advice = `create a new one with "${suggestNewToken({ serverName: memberName })}", or for another name if ${memberName} has already joined`;
  const message = `the join token for ${memberName} is not valid: ${why}; ${advice}`;
  return apiError('Forbidden', message);
}
