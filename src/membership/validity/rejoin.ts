import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { pause } from '../../runtime/backoff.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { tryPostToMember, type MemberReply } from '../client/post-to-member.ts';
import { credentialsOf, type QueryMembershipDeps } from './query-membership.ts';
import { rejoinPath, type RejoinAnswer, type MembershipRequest } from './membership-protocol.ts';

const limits = { connectMs: 2_000, replyMs: 30_000 };
// The timeout is long enough for hosts that start together after a power failure. After that, the service manager
// restarts musterd.
const timeoutMs = 600_000;
const retryMs = 1_000;
const reportEveryTries = 15;

/**
 * Asks the other members until the leader assigns this member a new Raft id, under which it may start with an empty
 * database.
 */
export async function askToRejoin(
  deps: QueryMembershipDeps & { readonly clock: Clock },
  others: readonly Peer[],
): Promise<RejoinAnswer> {
  const { config, clock, logger } = deps;
  using deadline = createDeadline(clock, timeoutMs, 'asking the others for the database');
  let problem = 'no member responded';
  for (let tries = 0; !deadline.signal.aborted; tries += 1) {
    const peer = others[tries % others.length];
    const reply = peer === undefined ? undefined : await tryOne(deps, peer.address, others);
    if (reply?.code === 200) return reply.body as unknown as RejoinAnswer; // sent by an authenticated member
    problem = reply?.message ?? problem;
    if (tries % reportEveryTries === 0) {
      const advice =
        'if the members with the database are lost, see "musterd cluster recover-from-quorum-loss"';
      logger.warn(
        { asked: peer?.name, problem, advice },
        'waiting for the other members to send the database',
      );
    }
    await pause(clock, retryMs, deadline.signal);
  }
  throw new OperatorError(
    `member ${config.name} got no database from the others in ${timeoutMs / 60_000} minutes: ${problem}`,
  );
}

async function tryOne(
  { config, identity }: QueryMembershipDeps,
  address: string,
  others: readonly Peer[],
): Promise<MemberReply> {
  const content: MembershipRequest = { clusterId: config.clusterId, id: config.id };
  const ask = (at: string): Promise<MemberReply> =>
    tryPostToMember({ address: at, path: rejoinPath, content }, credentialsOf(identity, others), limits);
  const reply = await ask(address);
  return reply.leaderAddress === undefined ? reply : ask(reply.leaderAddress);
}
