import { ownFeatureLevels, type FeatureLevels } from '../../api/cluster/feature-level.ts';
import { suggestNewToken, type JoinToken } from '../../api/formats/join-token.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline, DeadlineError } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { readVersion } from '../../base/release-root.ts';
import { createSelfSignedCertificate } from '../pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../pki/keys.ts';
import { fetchAuthority } from './inspect-member.ts';
import {
  joinQuestionsPath,
  type JoinRequest,
  type MemberConfigEntry,
  type MemberConfigQuestion,
  type JoinQuestionsResponse,
} from './join-protocol.ts';
import { postToMember, type MemberCredentials } from './post-to-member.ts';

/** A host that has only a join token. */
export interface JoiningHost {
  readonly token: JoinToken;
  /** `host:port` at which the others will reach it. */
  readonly address: string;
  readonly keyPem: string;
  readonly version: string;
  readonly featureLevels: FeatureLevels;
  readonly memberConfig?: readonly MemberConfigEntry[];
  readonly clock: Clock;
  /** Reports progress to the user. */
  readonly report?: (progress: string) => void;
}

/** A member that matches the token's fingerprint, and the request to send it. */
export interface JoinTarget {
  readonly memberAddress: string;
  readonly credentials: MemberCredentials;
  readonly request: JoinRequest;
}

/** Finds a reachable member among the token's addresses. Sends nothing until its CA matches the token's fingerprint. */
export async function findReachableMember(host: JoiningHost, signal: AbortSignal): Promise<JoinTarget> {
  const { token, address, keyPem, version, featureLevels, memberConfig = [], clock } = host;
  const { serverName: name, secret } = token;
  const { memberAddress, caPem } = await findMember(host, signal);
  const certPem = await createSelfSignedCertificate(keyPem, name, clock.now());
  const own = { name, secret, address, publicKey: publicKeyPemOf(keyPem), version, featureLevels };
  return {
    memberAddress,
    credentials: { authorities: [caPem], certPem, keyPem },
    request: { ...own, memberConfig },
  };
}

export interface MemberConfigRequester extends Pick<JoiningHost, 'address' | 'report' | 'token'> {
  /** The key from an interrupted join, if any. A token that was already presented accepts only that key. */
  readonly keyPem: string | undefined;
}

const questionsMs = 60_000;
const questionLimits = { connectMs: 5_000, replyMs: 30_000 };

/** Fetches the member-specific settings that this host may set when it joins. Read-only, and any member can answer. */
export async function fetchMemberConfigQuestions(
  { keyPem = createPrivateKeyPem(), ...asking }: MemberConfigRequester,
  clock: Clock,
): Promise<readonly MemberConfigQuestion[]> {
  using deadline = createDeadline(clock, questionsMs, 'fetching the member-specific settings');
  const { signal } = deadline;
  const release = { version: readVersion(), featureLevels: ownFeatureLevels };
  const host = { ...asking, keyPem, ...release, clock };
  const { memberAddress, credentials, request: content } = await findReachableMember(host, signal);
  const question = { address: memberAddress, path: joinQuestionsPath, content };
  const { code, body, message } = await postToMember(question, credentials, questionLimits, signal);
  if (code === 200) return (body as unknown as JoinQuestionsResponse).questions; // sent by a member that matches the token's fingerprint
  throw explainRefusal(host, message);
}

/** The cluster deletes expired tokens, so it cannot distinguish one from a used token. Check the expiry locally. */
export function explainRefusal(
  { token, clock }: Pick<JoiningHost, 'clock' | 'token'>,
  message: string,
): Error {
  const { serverName, expiresAt } = token;
  const isAboutToken = message.startsWith(`the join token for ${serverName} `);
  if (!isAboutToken || !(Date.parse(expiresAt) <= clock.now())) {
    // The cluster does not know the role of a token that it no longer has.
    const advised = message.replace(`"${suggestNewToken({ serverName })}"`, `"${suggestNewToken(token)}"`);
    return new OperatorError(`the cluster refused: ${advised}`);
  }
  return new OperatorError(
    `the join token for ${serverName} is not valid: it expired at ${expiresAt}, and this host's time ` +
      `is ${formatTimestamp(clock.now())}; create a new one with "${suggestNewToken(token)}"`,
  );
}

// The retry has a longer timeout, because many hosts that join at once can keep a member busy for longer than the first
// attempt waits.
const retryTimeoutMs = 30_000;

interface FoundMember {
  readonly caPem: string;
  readonly memberAddress: string;
}

async function findMember({ token, clock, report }: JoiningHost, signal: AbortSignal): Promise<FoundMember> {
  const problems = new Map<string, string>();
  const timedOut = new Set<string>();
  const tryAddress = async (memberAddress: string, timeoutMs?: number): Promise<FoundMember | undefined> => {
    try {
      const caPem = await fetchAuthority(memberAddress, token.fingerprint, { clock, signal, timeoutMs });
      if (caPem !== undefined) return { caPem, memberAddress };
      problems.set(
        memberAddress,
        `${memberAddress} presents a certificate that does not match the token: if that is the right cluster, its CA was rotated after the token was created, and you need a new token ("${suggestNewToken(token)}")`,
      );
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof DeadlineError) timedOut.add(memberAddress);
      problems.set(memberAddress, `${memberAddress}: ${describeError(error)}`);
    }
    return undefined;
  };
  for (const address of token.addresses) {
    const found = await tryAddress(address);
    if (found !== undefined) return found;
  }
  const slow = [...timedOut];
  if (slow.length > 0)
    report?.(`no answer from ${slow.join(', ')}; retrying for ${retryTimeoutMs / 1_000} s`);
  // In parallel, so that the wait does not grow with the number of unreachable members.
  const retries = await Promise.all(slow.map((address) => tryAddress(address, retryTimeoutMs)));
  const found = retries.find((one) => one !== undefined);
  if (found !== undefined) return found;
  throw new OperatorError(
    `cannot connect to any cluster member in the join token: ${[...problems.values()].join('; ')}`,
  );
}
