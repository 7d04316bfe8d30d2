import { apiError, ignoreReasons } from '../../api/api-error.ts';
import { findLevelProblem, ownFeatureLevels } from '../../api/cluster/feature-level.ts';
import { findLoopbackClusterProblem, findMemberAddressProblem } from '../../api/cluster/member-address.ts';
import { virtualAddressOf } from '../../api/cluster/virtual-address-of.ts';
import { isWitness } from '../../api/cluster/witness.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { musterApiVersion } from '../../api/meta.ts';
import { type Clock, nowLowerBound } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Membership, Peer } from '../../consensus/membership/membership.ts';
import { createNodeId } from '../../consensus/membership/peer-entry.ts';
import { movePeersToFront } from '../../consensus/membership/peers-file.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import type { CurrentCaHolder } from '../authority/current-ca-holder.ts';
import { parseAddress, requireAddress } from '../client/address.ts';
import { readAddressFacts } from '../addresses/read-address-facts.ts';
import { findDnsResolutionProblem, type NameResolver } from '../addresses/resolve-names.ts';
import { findJoinTicket } from '../preshared/join-ticket.ts';
import { signMemberCertificate, type KeyedCertificate } from '../pki/certificates.ts';
import { parsePublicKey, pinOfKey } from '../pki/keys.ts';
import { applyMemberConfig, checkMemberConfig, readMemberConfigTargets } from './apply-member-config.ts';
import { parseJoinRequest, type JoinRequest, type JoinQuestionsResponse } from '../client/join-protocol.ts';
import type { JoinResponse } from './join-cluster.ts';
import { listMemberConfigQuestions } from './member-config.ts';
import { claimToken, findToken, refuseUnknownToken, type PresentedToken } from './token-claim.ts';

export interface AcceptJoinDeps {
  readonly clusterApi: Pick<ClusterApi, 'create' | 'delete' | 'get' | 'list' | 'mergePatch' | 'update'>;
  readonly membership: Pick<Membership, 'add' | 'peers' | 'wasRemoved'>;
  readonly clusterId: string;
  readonly memberName: string;
  readonly authority: KeyedCertificate & Partial<Pick<CurrentCaHolder, 'exchange'>>;
  readonly version: string;
  readonly resolveNames: NameResolver;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Admits a host to the cluster. Runs on the leader, and throws an `ApiError` to refuse. Every step is idempotent for the
 * same host and token, so a retry completes an interrupted join.
 */
export async function acceptJoin(
  deps: AcceptJoinDeps,
  body: unknown,
  provenKeySha256: string | undefined,
  signal: AbortSignal,
): Promise<JoinResponse> {
  const request = parseJoinRequest(body);
  if ('problem' in request) throw apiError('BadRequest', `invalid join request: ${request.problem}`);
  const publicKeySha256 = provePossession(request, provenKeySha256);
  const credential = await findCredential(deps, { ...request, publicKeySha256 }, signal);
  checkRequest(deps, request, publicKeySha256);
  await checkAddress(deps, request, signal);
  await checkRelease(deps, request, signal);
  await checkDeclaration(deps.clusterApi, request, signal);
  const { memberConfig = [] } = request;
  if (memberConfig.length > 0 && credential.isWitness)
    throw apiError('BadRequest', 'member_config: a witness has no pools or networks; omit it');
  await checkMemberConfig(deps.clusterApi, request.name, memberConfig, signal);
  await credential.claim();

  const peer = describePeer(deps, request, publicKeySha256);
  await deps.membership.add(peer, signal);
  await applyMemberConfig(deps.clusterApi, peer.name, memberConfig, signal);
  await ensureMember(deps.clusterApi, peer, signal);
  if (credential.isWitness) await addWitnessRole(deps.clusterApi, peer.name, signal);
  const host = requireAddress(request.address).host;
  const certificate = { name: request.name, hosts: [host], publicKeyPem: request.publicKey };
  deps.logger.info({ member: peer.name, address: peer.address, id: peer.id }, 'a member has joined');
  const { certPem, keyPem, exchange } = deps.authority;
  const authority = { certPem, keyPem };
  return {
    clusterId: deps.clusterId,
    id: peer.id,
    authority,
    ...(exchange === undefined ? {} : { exchange }),
    certPem: await signMemberCertificate(authority, certificate, nowLowerBound(deps.clock)),
    // The new member asks the first peer first. Other members may not know its key yet.
    peers: movePeersToFront(deps.membership.peers.list(), ({ name }) => name === deps.memberName),
  };
}

/** Returns the member-specific settings that a host with a valid token may choose. Changes nothing. */
export async function serveMemberConfigQuestions(
  deps: Pick<AcceptJoinDeps, 'authority' | 'clock' | 'clusterApi' | 'memberName'>,
  body: unknown,
  provenKeySha256: string | undefined,
  signal: AbortSignal,
): Promise<JoinQuestionsResponse> {
  const request = parseJoinRequest(body);
  if ('problem' in request) throw apiError('BadRequest', `invalid join request: ${request.problem}`);
  const publicKeySha256 = provePossession(request, provenKeySha256);
  const credential = await findCredential(deps, { ...request, publicKeySha256 }, signal);
  if (credential.isWitness) return { questions: [] };
  return {
    questions: listMemberConfigQuestions(
      await readMemberConfigTargets(deps.clusterApi, signal),
      deps.memberName,
    ),
  };
}

/** Creates the peer's Member object if it does not exist. */
export async function ensureMember(
  clusterApi: Pick<ClusterApi, 'create' | 'get'>,
  { name, address }: Peer,
  signal: AbortSignal,
): Promise<void> {
  if ((await clusterApi.get(members, { name }, signal)) !== undefined) return;
  const member = { apiVersion: musterApiVersion, kind: members.kind, metadata: { name }, spec: { address } };
  await clusterApi.create(members, member, signal).catch(ignoreReasons('AlreadyExists'));
}

interface JoinCredential {
  readonly isWitness: boolean;
  /** Uses up the token or the pre-shared key. */
  readonly claim: () => Promise<void>;
}

/** Throws unless the host has a valid token, or a ticket if its Member has a pre-shared key. */
async function findCredential(
  deps: Pick<AcceptJoinDeps, 'authority' | 'clock' | 'clusterApi'>,
  presented: PresentedToken,
  signal: AbortSignal,
): Promise<JoinCredential> {
  const member = await deps.clusterApi.get(members, { name: presented.name }, signal);
  if (member?.spec.preSharedKeySecret !== undefined) {
    const claim = await findJoinTicket(deps, member, presented, signal);
    if (claim === undefined) throw refuseUnknownToken(presented.name);
    return { isWitness: isWitness(member), claim };
  }
  const found = await findToken(deps, presented, signal);
  return {
    isWitness: found.token.isWitness ?? isWitness(member),
    claim: () => claimToken(deps, found, presented.publicKeySha256, signal),
  };
}

/** The Member may have been declared with other roles. Its host has not started yet, so it has created nothing. */
async function addWitnessRole(
  clusterApi: Pick<ClusterApi, 'get' | 'mergePatch'>,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const { roles = [] } = (await clusterApi.get(members, { name }, signal))?.spec ?? {};
  if (!roles.includes('witness'))
    await clusterApi.mergePatch(members, { name }, { spec: { roles: [...roles, 'witness'] } }, {}, signal);
}

function provePossession({ publicKey }: JoinRequest, provenKeySha256: string | undefined): string {
  const key = parsePublicKey(publicKey);
  if (key === undefined) throw apiError('BadRequest', 'publicKey is not an ECDSA P-256 public key in PEM');
  const publicKeySha256 = pinOfKey(key);
  if (publicKeySha256 === provenKeySha256) return publicKeySha256;
  throw apiError('BadRequest', 'the connection does not prove that the host has the private key');
}

function checkRequest(
  { membership }: Pick<AcceptJoinDeps, 'membership'>,
  request: JoinRequest,
  publicKeySha256: string,
): void {
  const { name, address } = request;
  const nameProblem = findNameProblem(name);
  if (nameProblem !== undefined) throw apiError('BadRequest', nameProblem);
  const parsed = parseAddress(address);
  if (parsed.problem !== undefined) throw apiError('BadRequest', `address: ${parsed.problem}`);
  if (membership.wasRemoved(publicKeySha256)) {
    const advice = 'empty its data directory, and join again with a new token';
    throw apiError('Forbidden', `this host has the key of a member that was removed: ${advice}`);
  }
  const namesake = membership.peers.findByName(name);
  if (namesake !== undefined && namesake.publicKeySha256 !== publicKeySha256) {
    throw apiError('Conflict', `the cluster already has a member named ${name}`);
  }
  const owner = membership.peers.list().find((peer) => peer.address === address);
  if (owner !== undefined && owner.publicKeySha256 !== publicKeySha256) {
    throw apiError('Conflict', `the cluster already has a member with the address ${address}: ${owner.name}`);
  }
}

async function checkAddress(
  { clusterApi, membership, resolveNames }: AcceptJoinDeps,
  { name, address }: JoinRequest,
  signal: AbortSignal,
): Promise<void> {
  const unknown = await findDnsResolutionProblem(resolveNames, address);
  if (unknown !== undefined)
    throw apiError('BadRequest', `other members cannot connect to ${address}: ${unknown} on the leader`);
  const others = membership.peers.list().filter((peer) => peer.name !== name);
  const facts = {
    ...(await readAddressFacts(resolveNames, address, others)),
    virtualAddress: virtualAddressOf(await clusterApi.get(clusters, { name: clusterName }, signal)),
  };
  const problem = findMemberAddressProblem(address, facts) ?? findLoopbackClusterProblem(address, facts);
  if (problem !== undefined) throw apiError('BadRequest', problem);
}

/** Rejects an incompatible release now, because the host would otherwise join only to be Blocked. */
async function checkRelease(
  { clusterApi, version }: Pick<AcceptJoinDeps, 'clusterApi' | 'version'>,
  { version: joining, featureLevels }: JoinRequest,
  signal: AbortSignal,
): Promise<void> {
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  const problem = findLevelProblem(featureLevels, cluster?.status?.featureLevel ?? ownFeatureLevels.newest);
  if (problem === undefined) return;
  throw apiError('Conflict', `the cluster runs Muster ${version}; the joining host's ${joining} ${problem}`);
}

/** If the Member was declared in advance, the host must join with the address in its spec. */
async function checkDeclaration(
  clusterApi: Pick<ClusterApi, 'get'>,
  { name, address }: JoinRequest,
  signal: AbortSignal,
): Promise<void> {
  const declared = (await clusterApi.get(members, { name }, signal))?.spec.address;
  if (declared === undefined || declared === address) return;
  const message = `the Member ${name} has the address ${declared}; join with that address, or change the Member to ${address}`;
  throw apiError('Conflict', message);
}

function describePeer(
  { membership }: Pick<AcceptJoinDeps, 'membership'>,
  { name, address }: JoinRequest,
  publicKeySha256: string,
): Peer {
  const known = membership.peers.findByPublicKey(publicKeySha256);
  if (known !== undefined && known.name !== name) {
    throw apiError('Conflict', `this host is already a member, named ${known.name}`);
  }
  return { ...known, id: known?.id ?? createNodeId(), name, address, publicKeySha256, failureDomain: 0 };
}
