import { secrets } from '../../api/builtin.ts';
import { systemNamespace } from '../../api/names.ts';
import { type Clock, nowLowerBound } from '../../base/clock.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import {
  isTokenIssuedUnderCa,
  joinTokenLabel,
  parseJoinTokenSecret,
  type StoredJoinToken,
} from '../client/join-token-secret.ts';
import { isExpired } from './token-claim.ts';

type TokensApi = Pick<ClusterApi, 'delete' | 'list'>;

export interface SweepTokensDeps {
  readonly clusterApi: TokensApi;
  /** Whether the leader has heard from this member, which shows that it received the join response. */
  readonly hasArrived: (memberName: string) => boolean;
  readonly authority: { readonly certPem: string };
  readonly clock: Clock;
}

/** Deletes join tokens that are used, expired or revoked. Returns the number that remain. */
export function sweepTokens(
  { clusterApi, hasArrived, authority, clock }: SweepTokensDeps,
  signal: AbortSignal,
): Promise<number> {
  const isDone = ({ claimedBy, memberName }: StoredJoinToken): boolean =>
    claimedBy !== undefined && hasArrived(memberName);
  const isRevoked = (token: StoredJoinToken): boolean =>
    isExpired(token, nowLowerBound(clock)) || !isTokenIssuedUnderCa(token, authority.certPem);
  return deleteTokens(clusterApi, (token) => isDone(token) || isRevoked(token), signal);
}

/** Called before a member is removed. Deletes the tokens for its name, and those that its host claimed under any name. */
export async function revokeJoinTokens(
  {
    clusterApi,
    peers,
  }: { readonly clusterApi: TokensApi; readonly peers: Pick<PeerDirectory, 'findByName'> },
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const key = peers.findByName(name)?.publicKeySha256;
  const isItsOwn = ({ memberName, claimedBy }: StoredJoinToken): boolean =>
    memberName === name || (key !== undefined && claimedBy === key);
  await deleteTokens(clusterApi, isItsOwn, signal);
}

/** Returns the number of tokens that remain. Rejects if one was used or replaced concurrently; the callers retry. */
async function deleteTokens(
  clusterApi: TokensApi,
  isOver: (token: StoredJoinToken) => boolean,
  signal: AbortSignal,
): Promise<number> {
  const scope = { namespace: systemNamespace, labelSelector: `${joinTokenLabel}=true` };
  const { items } = await clusterApi.list(secrets, scope, signal);
  let left = 0;
  for (const stored of items) {
    const token = parseJoinTokenSecret(stored);
    if (token === undefined) continue;
    if (!isOver(token)) left += 1;
    else
      await clusterApi.delete(
        secrets,
        stored.metadata,
        { ...stored.metadata, tombstone: { cause: 'Revoked' } },
        signal,
      );
  }
  return left;
}
