import { randomBytes } from 'node:crypto';
import { ignoreReasons, isApiError } from '../../api/api-error.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import { secrets } from '../../api/builtin.ts';
import { memberAddressOf } from '../../api/cluster/client-address.ts';
import { describeMissingFeature, lacksFeature } from '../../api/cluster/features.ts';
import { clusterSettings } from '../../api/defaults.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import {
  encodeJoinToken,
  suggestJoinWithKey,
  JoinTokenError,
  type JoinToken,
} from '../../api/formats/join-token.ts';
import { addDuration } from '../../api/formats/duration.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import { clusterName } from '../../api/names.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Clock } from '../../base/clock.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { fingerprintOf } from '../pki/keys.ts';
import {
  buildJoinTokenSecret,
  hashJoinSecret,
  isTokenIssuedUnderCa,
  nameJoinTokenSecret,
  parseJoinTokenSecret,
} from './join-token-secret.ts';

export interface IssueJoinTokenDeps {
  readonly clusterApi: Pick<ClusterApi, 'create' | 'delete' | 'get' | 'list' | 'update'>;
  /** PEM of the cluster's CAs, with the signing one first. */
  readonly caPem: string;
  readonly clock: Clock;
}

interface IssueOptions {
  /** Stores the token itself in the Secret, not only its hash. */
  readonly isKept?: boolean;
  /** Does not replace a token that another client creates concurrently. */
  readonly isFirst?: boolean;
  readonly isWitness?: boolean;
}

const lookAgainMs = 100;
const maxChecks = 100;

/** Creates the single join token for a member name, and revokes any earlier one. */
export async function issueJoinToken(
  { clusterApi, caPem, clock }: IssueJoinTokenDeps,
  memberName: string,
  signal: AbortSignal,
  { isKept = false, isFirst = false, isWitness = false }: IssueOptions = {},
): Promise<JoinToken> {
  const problem = findNameProblem(memberName);
  if (problem !== undefined) throw new JoinTokenError(problem);
  const items = await listMembers(clusterApi, clock, signal);
  if (items.some(({ metadata, status }) => metadata.name === memberName && status?.id !== undefined)) {
    throw new JoinTokenError(`the cluster already has a member named ${memberName}`);
  }
  if (
    items.some(({ metadata, spec }) => metadata.name === memberName && spec.preSharedKeySecret !== undefined)
  ) {
    throw new JoinTokenError(
      `Member ${memberName} has a pre-shared key; join with "${suggestJoinWithKey(memberName)}", or remove its spec.preSharedKeySecret`,
    );
  }
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (isWitness && lacksFeature(cluster?.status, 'witnesses'))
    throw new JoinTokenError(`a witness ${describeMissingFeature(cluster?.status, 'witnesses')}`);
  const expiresMs = addDuration(clock.now(), clusterSettings(cluster).joinTokenExpiry);
  const expiresAt = expiresMs === undefined ? '' : formatTimestamp(expiresMs);
  const secret = randomBytes(32).toString('hex');

  const fingerprint = fingerprintOf(caPem);
  const token = {
    serverName: memberName,
    fingerprint,
    addresses: chooseAddresses(items),
    secret,
    expiresAt,
    ...(isWitness && { isWitness }),
  };
  const stored = buildJoinTokenSecret({
    memberName,
    secretSha256: hashJoinSecret(secret),
    expiresAt,
    authoritySha256: fingerprint,
    isWitness,
    ...(isKept ? { token: encodeJoinToken(token) } : {}),
  });
  const place = nameJoinTokenSecret(memberName);
  if (!isFirst) await clusterApi.delete(secrets, place, {}, signal);
  try {
    await clusterApi.create(secrets, stored, signal).catch(async (error: unknown) => {
      if (isKept || !isApiError(error, 'AlreadyExists')) throw error;
      // The controller creates a token whenever a Member without a host has none, as after a restore. A user's token
      // takes precedence, and replaces the controller's token in one write.
      const { resourceVersion = '' } = (await clusterApi.get(secrets, place, signal))?.metadata ?? {};
      await clusterApi.update(
        secrets,
        { ...stored, metadata: { ...stored.metadata, resourceVersion } },
        signal,
      );
    });
    return token;
  } catch (cause) {
    if (!isApiError(cause, 'AlreadyExists', 'Conflict', 'NotFound')) throw cause;
    throw new JoinTokenError(`another client has just created a token for ${memberName}; try again`, {
      cause,
    });
  }
}

/**
 * Ensures that a Member declared in advance has a valid join token, and returns its Secret as `namespace/name`. The Secret
 * holds the token itself, so any user who can read Secrets in the system namespace can let the host join.
 */
export async function ensureJoinToken(
  deps: IssueJoinTokenDeps,
  memberName: string,
  signal: AbortSignal,
): Promise<string> {
  const place = nameJoinTokenSecret(memberName);
  const stored = await deps.clusterApi.get(secrets, place, signal);
  const token = stored === undefined ? undefined : parseJoinTokenSecret(stored);
  const isGood =
    token !== undefined &&
    isTokenIssuedUnderCa(token, deps.caPem) &&
    (token.expiresAt === '' || Date.parse(token.expiresAt) > deps.clock.now());
  if (!isGood)
    await issueJoinToken(deps, memberName, signal, { isKept: true, isFirst: stored === undefined });
  return `${place.namespace}/${place.name}`;
}

/** Waits for the first Member. A newly created cluster has none yet, and a token without an address is useless. */
async function listMembers(
  clusterApi: Pick<ClusterApi, 'list'>,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly Member[]> {
  for (let look = 0; look < maxChecks; look += 1) {
    // The kind may not be defined yet in the first second of a cluster.
    const { items = [] } =
      (await clusterApi.list(members, {}, signal).catch(ignoreReasons('NotFound'))) ?? {};
    if (items.length > 0) return items;
    await clock.sleep(lookAgainMs, signal);
  }
  throw new JoinTokenError('the cluster has no member address to put in a token yet; try again');
}

/** Returns the addresses of the members that are online and not evacuated, or of all members if there are none. */
function chooseAddresses(all: readonly Member[]): string[] {
  const available = all.filter((one) => isMemberIn(one, 'Online') && one.spec.evacuated !== true);
  return (available.length === 0 ? all : available).map(memberAddressOf);
}
