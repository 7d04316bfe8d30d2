import { describeError } from '../../base/describe-error.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { postToMember, type MemberCredentials } from '../client/post-to-member.ts';
import type { MemberIdentity, OwnMember } from '../files/member-identity.ts';
import { standingPath, type StandingAnswer, type StandingRequest } from './standing-protocol.ts';

export type AskDeps = Pick<OwnMember, 'config' | 'identity' | 'logger'>;

// Asked at each start, so a host that is down must not cost much. A living member answers from memory.
const limits = { connectMs: 1_000, replyMs: 2_000 };

/** This member knows the others by their keys: if it was away, it may not know the CA that they have by now. */
export function credentialsOf(
  { authority, member }: MemberIdentity,
  others: readonly Pick<Peer, 'publicKeySha256'>[],
): MemberCredentials {
  const knownKeys = others.map(({ publicKeySha256 }) => publicKeySha256);
  return { authorities: authority.trusted, knownKeys, certPem: member.certPem, keyPem: member.keyPem };
}

/** Asks all others whether this member still belongs to them. Who does not run, or knows nothing, is left out. */
export async function askStanding(
  { config, identity, logger }: AskDeps,
  others: readonly Peer[],
): Promise<readonly StandingAnswer[]> {
  const content: StandingRequest = { clusterId: config.clusterId, id: config.id };
  const answers = await Promise.all(
    others.map(async (peer): Promise<readonly StandingAnswer[]> => {
      const { name, address } = peer;
      try {
        const request = { address, path: standingPath, content };
        const { code, body } = await postToMember(request, credentialsOf(identity, [peer]), limits);
        if (code === 200) return [body as unknown as StandingAnswer]; // from a member of the own CA
        logger.debug({ member: name, code, message: body['message'] }, 'a member does not know yet');
      } catch (error) {
        logger.debug({ member: name, cause: describeError(error) }, 'a member does not answer');
      }
      return [];
    }),
  );
  return answers.flat().filter(({ clusterId }) => clusterId === config.clusterId);
}
