import { findNameProblem } from '../../api/cluster/member-name.ts';
import { parseFailoverScope } from '../../api/link/failover.ts';
import type { LinkPeer } from '../../api/link/link-secrets.ts';
import { buildLinkContext } from '../../apiserver/authn/links.ts';
import {
  chooseProbeAddresses,
  type ProbedRemoteMember,
} from '../../reconcilers/clusterlink/choose-probe-addresses.ts';
import type { LinkProbe } from '../../reconcilers/clusterlink/link-status.ts';
import { isAddressList } from '../client/link-token.ts';
import { requestLinkedMember, type LinkedMemberResponse } from './request-linked-member.ts';
import { buildPeerLinkTrust } from './dial-link.ts';
import type { LinkReconcileContext } from './link-reconcile-context.ts';
import { linkPath } from './link-protocol.ts';

/** Probes all members of the other cluster in parallel, and updates the stored addresses from their responses. */
export async function probeLinkedCluster(pass: LinkReconcileContext, peer: LinkPeer): Promise<LinkProbe> {
  const { link, clock, signal } = pass;
  const trust = buildPeerLinkTrust(peer, buildLinkContext(pass.record()));
  const probed = await Promise.all(
    (link.spec.addresses ?? peer.addresses).map(async (address) =>
      readGreeting(address, await requestLinkedMember({ address, path: linkPath }, trust, clock, signal)),
    ),
  );
  const addresses = chooseProbeAddresses(probed) ?? peer.addresses;
  await pass.save({ peer: { ...peer, addresses } });
  return {
    kind: 'asked',
    fingerprint: peer.fingerprint,
    members: probed.map(({ told: _told, estate: _estate, ...member }) => member),
    estates: probed.flatMap(({ estate }) => estate ?? []),
  };
}

function readGreeting(address: string, reply: LinkedMemberResponse): ProbedRemoteMember {
  // A busy member counts as active. Otherwise an attacker could overload a cluster to make its failover target fence it.
  if (reply.kind === 'silent' && reply.isBusy === true)
    return { address, state: 'Active', message: reply.message };
  if (reply.kind !== 'answered') return describeFailure(address, reply);
  const { member: name, addresses: told } = reply.body;
  if (typeof name === 'string' && findNameProblem(name) === undefined && isAddressList(told)) {
    return { address, state: 'Active', name, told, estate: parseFailoverScope(reply.body['estate']) };
  }
  return { address, state: 'Unreachable', message: 'its response is not from a member' };
}

export function describeFailure(
  address: string,
  { kind, message }: Exclude<LinkedMemberResponse, { kind: 'answered' }>,
): ProbedRemoteMember {
  return { address, state: kind === 'silent' ? 'Unreachable' : 'Unauthenticated', message };
}
