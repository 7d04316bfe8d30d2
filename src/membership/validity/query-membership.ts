import { describeError } from '../../base/describe-error.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { postToMember, type MemberCredentials } from '../client/post-to-member.ts';
import type { MemberIdentity, OwnMember } from '../files/member-identity.ts';
import { membershipStatePath, type MembershipAnswer, type MembershipRequest } from './membership-protocol.ts';

export type QueryMembershipDeps = Pick<OwnMember, 'config' | 'identity' | 'logger'>;

// The timeouts are short, because every start asks and an offline host must not delay it much. A running member answers
// from memory.
const limits = { connectMs: 1_000, replyMs: 2_000 };

/** Trusts the other members by key, because a member that was offline may not know their current CA. */
export function credentialsOf(
  { authority, member }: MemberIdentity,
  others: readonly Pick<Peer, 'publicKeySha256'>[],
): MemberCredentials {
  const knownKeys = others.map(({ publicKeySha256 }) => publicKeySha256);
  return { authorities: authority.trusted, knownKeys, certPem: member.certPem, keyPem: member.keyPem };
}

/** Asks the other members whether this one still belongs to the cluster. Leaves out those that are offline or not ready. */
export async function queryMembership(
  { config, identity, logger }: QueryMembershipDeps,
  others: readonly Peer[],
): Promise<readonly MembershipAnswer[]> {
  const content: MembershipRequest = { clusterId: config.clusterId, id: config.id };
  const answers = await Promise.all(
    others.map(async (peer): Promise<readonly MembershipAnswer[]> => {
      const { name, address } = peer;
      try {
        const request = { address, path: membershipStatePath, content };
        const { code, body } = await postToMember(request, credentialsOf(identity, [peer]), limits);
        if (code === 200) return [body as unknown as MembershipAnswer]; // sent by an authenticated member
        logger.debug({ member: name, code, message: body['message'] }, 'a member does not know yet');
      } catch (error) {
        logger.debug({ member: name, cause: describeError(error) }, 'a member does not answer');
      }
      return [];
    }),
  );
  return answers.flat().filter(({ clusterId }) => clusterId === config.clusterId);
}
