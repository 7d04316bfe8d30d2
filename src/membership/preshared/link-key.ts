// Two clusters that have proven a key to each other exchange the identities of their links. Either may begin, or both.
import { createPublicKey } from 'node:crypto';
import { apiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { isTrue } from '../../api/conditions.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { clusterLinks, members } from '../../api/generated/resources.ts';
import {
  buildLinkRecordSecret,
  linkRecordSecretName,
  readLinkRecord,
  type LinkPeer,
  type LinkRecord,
} from '../../api/link/link-secrets.ts';
import {
  acceptsInboundRequests,
  linkServerName,
  linkTypeOf,
  parseLinkServerName,
  type LinkType,
} from '../../api/link/link.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { buildLinkContext } from '../../apiserver/authn/links.ts';
import type { PendingLink } from '../../reconcilers/clusterlink/link-status.ts';
import { isAddressList, isLinkServerName } from '../client/link-token.ts';
import { listOwnAddresses } from '../links/link-protocol.ts';
import type { LinkReconcileContext } from '../links/link-reconcile-context.ts';
import { pinOfKey } from '../pki/keys.ts';
import {
  describeHolder,
  describeKey,
  describeUsedKey,
  findOwnershipProblem,
  isUseOf,
  readDeclaredKey,
  readKeyUse,
} from './declared-key.ts';
import type { KeyMessage } from './key-proof.ts';
import { requestWithKey, type KeyResponse } from './request-with-key.ts';
import { claimKey, type UsedKey, type UsedKeysApi } from './used-keys.ts';

/** What each side tells the other. */
interface LinkIdentity extends LinkPeer {
  readonly type: LinkType;
}

interface LinkClaim {
  readonly link: ClusterLink;
  /** The id of the link's key. */
  readonly id: string;
  /** The fingerprint that the link has pinned so far. */
  readonly pinned: string | undefined;
  readonly fingerprint: string;
}

const counterparts: Readonly<Record<string, LinkType>> = {
  bidirectional: 'bidirectional',
  inbound: 'unidirectional',
  unidirectional: 'inbound',
};

/** Offers the link's key to the other cluster, unless it is used. Returns undefined once the link has its peer. */
export async function offerLinkKey(
  pass: LinkReconcileContext,
  view: StoreView,
): Promise<PendingLink | undefined> {
  const { link, clusterApi, ownAddresses, clock, signal } = pass;
  const found = readDeclaredKey(view, link);
  if ('reason' in found) return { kind: 'pending', ...found };
  const { id, key } = found;
  const problem = findOwnershipProblem(view, link, id);
  if (problem !== undefined) return { kind: 'pending', ...problem };
  const pinned = pass.record().peer?.fingerprint;
  const use = readKeyUse(view, id);
  if (use !== undefined && use.peer === pinned) return undefined;
  if (use !== undefined && use.replaces !== pinned) return { kind: 'pending', ...describeUsedKey(link, use) };
  const { addresses } = link.spec;
  if (addresses === undefined)
    return pending('WaitingForPeer', `waiting for the other cluster to connect with ${describeKey(link)}`);
  const content = describeOwnIdentity(link, pass.record(), ownAddresses);
  const offer = { key, purpose: 'link' as const, content, context: buildLinkContext(pass.record()) };
  // Ask in parallel, so that a hung member delays no other. The other cluster accepts repeated requests from the same link.
  const replies = await Promise.all(
    addresses.map(async (address) => ({
      address,
      ...(await requestWithKey({ ...offer, address }, clock, signal)),
    })),
  );
  const peer = replies
    .map((reply) => (reply.kind === 'accepted' ? parsePeer(reply.content) : undefined))
    .find((one) => one !== undefined);
  if (peer === undefined) return describeFailures(link, replies);
  const refusal = await claimLinkKey(clusterApi, { link, id, pinned, fingerprint: peer.fingerprint }, signal);
  if (refusal !== undefined) return pending('KeyRefused', refusal);
  await pass.save({ peer });
  return undefined;
}

interface LinkOffer {
  readonly link: ClusterLink;
  readonly id: string;
  readonly content: KeyMessage;
  /** SHA-256 of the caller's public key, as proven by the handshake. */
  readonly callerKey: string;
}

/** Pins a caller that has proven the link's key. It may retry if the response was lost. */
export async function acceptLinkOffer(
  clusterApi: UsedKeysApi,
  view: StoreView,
  { link, id, content, callerKey }: LinkOffer,
  signal: AbortSignal,
): Promise<LinkIdentity | { readonly refusal: string }> {
  const peer = parsePeer(content);
  if (peer?.fingerprint !== callerKey)
    throw apiError('BadRequest', 'the message must be {type, serverName, fingerprint, addresses}');
  const problem =
    findMismatch(view, link, peer, content['type']) ?? findOwnershipProblem(view, link, id)?.message;
  if (problem !== undefined) return { refusal: problem };
  const stored = await clusterApi.get(secrets, linkRecordSecretName(link.metadata.name), signal);
  const record = readLinkRecord(link, stored);
  if (stored === undefined || record === undefined)
    throw apiError('ServiceUnavailable', 'the link is not ready yet');
  const pinned = record.peer?.fingerprint;
  const refusal = await claimLinkKey(clusterApi, { link, id, pinned, fingerprint: callerKey }, signal);
  if (refusal !== undefined) return { refusal };
  if (pinned !== callerKey) {
    const { data } = buildLinkRecordSecret(link, { ...record, peer });
    await clusterApi.update(secrets, { ...stored, data }, signal);
  }
  return describeOwnIdentity(link, record, listOwnAddresses(view.list(members)));
}

function findMismatch(view: StoreView, link: ClusterLink, peer: LinkPeer, type: unknown): string | undefined {
  const { name = '', uid } = parseLinkServerName(peer.serverName) ?? {};
  if (view.get(clusterLinks, { name })?.metadata.uid === uid)
    return 'the link leads to its own cluster; set spec.addresses to members of the other cluster';
  const wanted = counterparts[linkTypeOf(link)];
  return type === wanted ? undefined : `the key is for a link of the type ${wanted ?? ''}`;
}

function claimLinkKey(
  clusterApi: UsedKeysApi,
  claim: LinkClaim,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { link, id, pinned, fingerprint } = claim;
  const use = {
    holder: describeHolder(link),
    uid: link.metadata.uid ?? '',
    peer: fingerprint,
    replaces: pinned,
  };
  return claimKey(clusterApi, { id, use }, (earlier) => findLinkClaimProblem(claim, earlier), signal);
}

/** A used key only completes the exchange that it began. A new key may replace a peer that no longer answers as before. */
export function findLinkClaimProblem(
  { link, pinned, fingerprint }: Omit<LinkClaim, 'id'>,
  use: UsedKey | undefined,
): string | undefined {
  if (use === undefined) {
    const isReplacing = pinned !== undefined && pinned !== fingerprint;
    return isReplacing && isTrue(link.status, 'Ready')
      ? `${describeHolder(link)} is active with another peer; delete it, and then commit a new key`
      : undefined;
  }
  const isSameExchange = use.peer === fingerprint && [fingerprint, use.replaces].includes(pinned);
  return isUseOf(link, use) && isSameExchange ? undefined : describeUsedKey(link, use).message;
}

function describeOwnIdentity(
  link: ClusterLink,
  { own }: LinkRecord,
  addresses: readonly string[],
): LinkIdentity {
  return {
    type: linkTypeOf(link),
    serverName: linkServerName(link),
    fingerprint: pinOfKey(createPublicKey(own?.keyPem ?? '')),
    addresses: acceptsInboundRequests(link) ? addresses : [],
  };
}

function parsePeer({ serverName, fingerprint, addresses }: KeyMessage): LinkPeer | undefined {
  const isPin = typeof fingerprint === 'string' && /^[0-9a-f]{64}$/.test(fingerprint);
  return isPin && isLinkServerName(serverName) && isAddressList(addresses)
    ? { serverName, fingerprint, addresses }
    : undefined;
}

function describeFailures(
  link: ClusterLink,
  replies: readonly (KeyResponse & { readonly address: string })[],
): PendingLink {
  const failures = replies.filter((reply) => reply.kind !== 'accepted');
  const refusal = failures.find(({ kind }) => kind === 'refused');
  if (refusal !== undefined) return pending('KeyRefused', `${refusal.address} refused: ${refusal.message}`);
  const alive = failures.find(({ kind }) => kind === 'unknown');
  if (alive !== undefined) {
    const message = `waiting for the cluster at ${alive.address} to declare a ClusterLink with ${describeKey(link)}`;
    return pending('WaitingForPeer', message);
  }
  const problems = failures.slice(0, 3).map(({ address, message }) => `${address}: ${message}`);
  return pending('Unreachable', `no member of the other cluster answers: ${problems.join('; ')}`);
}

function pending(reason: PendingLink['reason'], message: string): PendingLink {
  return { kind: 'pending', reason, message };
}
