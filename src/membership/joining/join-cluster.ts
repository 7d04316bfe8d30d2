import { createDeadline } from '../../base/deadline.ts';
import { OperatorError } from '../../base/operator-error.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { pause } from '../../runtime/backoff.ts';
import type { OpenRotation } from '../authority/rotation-record.ts';
import { approachCluster, explainRefusal, type JoiningHost } from '../client/approach-cluster.ts';
import { joinPath } from '../client/join-protocol.ts';
import { tryMember } from '../client/post-to-member.ts';

export interface JoinAnswer {
  readonly clusterId: string;
  /** The Raft node id. */
  readonly id: string;
  /** The cluster's CA. Every member holds its key. */
  readonly authority: { readonly certPem: string; readonly keyPem: string };
  /** During a rotation, both CAs. */
  readonly exchange?: OpenRotation;
  readonly certPem: string;
  /** All members, including the new one. */
  readonly peers: readonly Peer[];
}

export interface JoinOptions extends JoiningHost {
  readonly report: (progress: string) => void;
}

// A cluster that elects a leader, or is changing its configuration, is back in seconds; one that takes in fifty hosts
// at once may need minutes for the last of them.
const patienceMs = 180_000;
const retryMs = 1_000;
const longestRetryMs = 5_000;
// Adding a member waits for the database, and for a change of its configuration that is under way.
const replyMs = 30_000;
const connectMs = 5_000;
// Fifty hosts that join at once keep a member busy: who gives up each time as soon as before only adds to that.
const longestConnectMs = 30_000;

/** Asks the members of the token, one after the other, until one takes this host in. */
export async function joinCluster(options: JoinOptions, parent: AbortSignal): Promise<JoinAnswer> {
  const { token, clock } = options;
  const { memberAddress: first, credentials, request: content } = await approachCluster(options, parent);
  options.report(`found the cluster at ${first}; its certificate matches the token`);
  const addresses = [...new Set([first, ...token.addresses])];
  using deadline = createDeadline(clock, patienceMs, 'joining', parent);
  const { signal } = deadline;
  const report = reportOnce(options.report);
  let address = first;
  let problem = '';
  let redirects = 0;
  for (let tries = 1; !signal.aborted; tries += 1) {
    const limits = { connectMs: Math.min(connectMs * tries, longestConnectMs), replyMs };
    const sent = { address, path: joinPath, content };
    const { code, body, message, leaderAddress } = await tryMember(sent, credentials, limits, signal);
    if (code === 200) return body as unknown as JoinAnswer; // from a member that the token vouches for
    if (code < 500 && code !== 429 && code !== 307) throw explainRefusal(options, message);
    if (leaderAddress === undefined) {
      problem = message;
      report(`${address} cannot accept this host now (${problem}); retrying`);
      // Asks another member next: until a new leader is elected, some still name the one that is gone.
      address = addresses[tries % addresses.length] ?? first;
    } else if (leaderAddress !== address) {
      report(`${address} is not the leader; asking ${leaderAddress}`);
      address = leaderAddress;
      redirects += 1;
      // Two members that name each other, in the middle of an election, would keep us running in a circle.
      if (redirects <= addresses.length) continue;
    }
    redirects = 0;
    await pause(clock, Math.min(retryMs * tries, longestRetryMs), signal);
  }
  parent.throwIfAborted();
  throw new OperatorError(
    `no member accepted this host within ${patienceMs / 1_000} s; the last response was: ${problem}`,
  );
}

function reportOnce(report: JoinOptions['report']): JoinOptions['report'] {
  const told = new Set<string>();
  return (progress) => {
    if (!told.has(progress)) report(progress);
    told.add(progress);
  };
}
