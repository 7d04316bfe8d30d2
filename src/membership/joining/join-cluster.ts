import { createDeadline } from '../../base/deadline.ts';
import { OperatorError } from '../../base/operator-error.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { pause } from '../../runtime/backoff.ts';
import type { UnfinishedRotation } from '../authority/rotation-record.ts';
import { findReachableMember, explainRefusal, type JoiningHost } from '../client/find-reachable-member.ts';
import { joinPath } from '../client/join-protocol.ts';
import { tryPostToMember } from '../client/post-to-member.ts';

export interface JoinResponse {
  readonly clusterId: string;
  /** The Raft node id. */
  readonly id: string;
  /** The cluster's CA. Every member holds its key. */
  readonly authority: { readonly certPem: string; readonly keyPem: string };
  /** During a rotation, both CAs. */
  readonly exchange?: UnfinishedRotation;
  readonly certPem: string;
  /** All members, including the new one. */
  readonly peers: readonly Peer[];
}

export interface JoinOptions extends JoiningHost {
  readonly report: (progress: string) => void;
}

// The timeout of a join. An election or a configuration change takes seconds, but when fifty hosts join at once, the
// last may wait for minutes.
const timeoutMs = 180_000;
const retryMs = 1_000;
const longestRetryMs = 5_000;
// Adding a member waits for the database, and for any Raft configuration change in progress.
const replyMs = 30_000;
const connectMs = 5_000;
// The connect timeout grows to this. When fifty hosts join at once, retries with a short timeout only add to the load.
const longestConnectMs = 30_000;

/** Tries the token's addresses in turn, until a member admits this host. */
export async function joinCluster(options: JoinOptions, parent: AbortSignal): Promise<JoinResponse> {
  const { token, clock } = options;
  const { memberAddress: first, credentials, request: content } = await findReachableMember(options, parent);
  options.report(`found the cluster at ${first}; its certificate matches the token`);
  const addresses = [...new Set([first, ...token.addresses])];
  using deadline = createDeadline(clock, timeoutMs, 'joining', parent);
  const { signal } = deadline;
  const report = reportOnce(options.report);
  let address = first;
  let problem = '';
  let redirects = 0;
  for (let tries = 1; !signal.aborted; tries += 1) {
    const limits = { connectMs: Math.min(connectMs * tries, longestConnectMs), replyMs };
    const sent = { address, path: joinPath, content };
    const { code, body, message, leaderAddress } = await tryPostToMember(sent, credentials, limits, signal);
    if (code === 200) return body as unknown as JoinResponse; // sent by a member that matches the token's fingerprint
    if (code < 500 && code !== 429 && code !== 307) throw explainRefusal(options, message);
    if (leaderAddress === undefined) {
      problem = message;
      report(`${address} cannot accept this host now (${problem}); retrying`);
      // Try another member next: until a new leader is elected, some still redirect to the old one.
      address = addresses[tries % addresses.length] ?? first;
    } else if (leaderAddress !== address) {
      report(`${address} is not the leader; asking ${leaderAddress}`);
      address = leaderAddress;
      redirects += 1;
      // Limit immediate redirects, because two members can redirect to each other during an election.
      if (redirects <= addresses.length) continue;
    }
    redirects = 0;
    await pause(clock, Math.min(retryMs * tries, longestRetryMs), signal);
  }
  parent.throwIfAborted();
  throw new OperatorError(
    `no member accepted this host within ${timeoutMs / 1_000} s; the last response was: ${problem}`,
  );
}

function reportOnce(report: JoinOptions['report']): JoinOptions['report'] {
  const told = new Set<string>();
  return (progress) => {
    if (!told.has(progress)) report(progress);
    told.add(progress);
  };
}
