import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import { createMemberContext } from '../../consensus/peer/peer-tls.ts';
import { tryPostToMember } from '../client/post-to-member.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { credentialsOf } from '../validity/query-membership.ts';
import {
  findConnectionProblem,
  reachabilityCheckPath,
  type ReachabilityRequest,
  type ReachabilityResponse,
} from './reach-route.ts';

// A member that has just started is slow to answer.
const extraConnectMs = 3_000;
const askLimits = { connectMs: 3_000, replyMs: 5_000 };

/** Returns the leader's means to test connections between members: the `MemberProbe` of `src/controllers/reachability.ts`. */
export function openMemberProbe({ clock, config, identity }: OwnMember, peers: PeerDirectory) {
  const secureContext = createMemberContext(identity.member);
  return {
    async connect(target: string, signal: AbortSignal): Promise<string | undefined> {
      const peer = peers.findByName(target);
      return (
        peer && (await findConnectionProblem(peer, { secureContext, clock, extraMs: extraConnectMs }, signal))
      );
    },
    async ask(helper: string, target: string, signal: AbortSignal) {
      const peer = peers.findByName(helper);
      const own = peers.findById(config.id);
      if (peer === undefined || own === undefined) return 'unanswered' as const;
      const isOwn = target === config.name;
      const content: ReachabilityRequest = {
        clusterId: config.clusterId,
        address: own.address,
        ...(isOwn ? {} : { target }),
      };
      const request = { address: peer.address, path: reachabilityCheckPath, content };
      const { code, body } = await tryPostToMember(
        request,
        credentialsOf(identity, [peer]),
        askLimits,
        signal,
      );
      if (code !== 200) return 'unanswered' as const;
      const answer = body as unknown as ReachabilityResponse; // sent by an authenticated member
      return answer.target === content.target
        ? { from: helper, problem: answer.problem }
        : ('abstained' as const);
    },
  };
}
