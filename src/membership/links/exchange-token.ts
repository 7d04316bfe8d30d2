import { createPublicKey } from 'node:crypto';
import { secrets } from '../../api/builtin.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { clusterLinks } from '../../api/generated/resources.ts';
import { buildLinkTokenSecret, readLinkTokenSecret } from '../../api/link/link-secrets.ts';
import {
  acceptsInboundRequests,
  linkServerName,
  linkTokenSecretName,
  linkTypeOf,
  parseLinkServerName,
} from '../../api/link/link.ts';
import { systemNamespace } from '../../api/names.ts';
import { buildLinkContext } from '../../apiserver/authn/links.ts';
import type { PendingLink } from '../../reconcilers/clusterlink/link-status.ts';
import { decodeLinkToken, encodeLinkToken, type LinkToken } from '../client/link-token.ts';
import { pinOfKey } from '../pki/keys.ts';
import { requestLinkedMember } from './request-linked-member.ts';
import { buildPeerLinkTrust } from './dial-link.ts';
import type { LinkReconcileContext } from './link-reconcile-context.ts';
import { linkPath, tokenExpiryMs, type RedeemLinkTokenRequest } from './link-protocol.ts';

/** Publishes the link token in a Secret, and keeps its addresses current until it expires. */
export async function publishLinkToken(pass: LinkReconcileContext): Promise<PendingLink> {
  const { link, clusterApi, ownAddresses: addresses, clock, signal } = pass;
  const endMs = tokenExpiryMs(link);
  const expiresAt = formatTimestamp(endMs);
  if (clock.now() >= endMs) {
    await removeToken(pass);
    return pending('TokenExpired', `the token expired at ${expiresAt}; delete the link and create it again`);
  }
  if (addresses.length === 0) return pending('Waiting', 'no member has an address to put in a token yet');
  const { own, secret = '' } = pass.record();
  const fingerprint = pinOfKey(createPublicKey(own?.keyPem ?? ''));
  const token = encodeLinkToken({
    serverName: linkServerName(link),
    fingerprint,
    addresses,
    secret,
    expiresAt,
  });
  const place = linkTokenSecretName(link.metadata.name);
  if (readLinkTokenSecret(await clusterApi.get(secrets, place, signal)) !== token) {
    await clusterApi.apply(
      secrets,
      buildLinkTokenSecret(link, token),
      { fieldManager: 'muster-links', isForced: true },
      signal,
    );
  }
  const message = `give the other cluster the token in the Secret ${place.namespace}/${place.name} before ${expiresAt}`;
  return { ...pending('TokenIssued', message), tokenSecret: place.name };
}

/**
 * Redeems the token in the Secret `name`. Returns undefined once the other cluster has accepted it. Until then, nothing
 * from the token is stored or trusted.
 */
export async function redeemLinkToken(
  pass: LinkReconcileContext,
  name: string,
): Promise<PendingLink | undefined> {
  const { clusterApi, signal } = pass;
  const text = readLinkTokenSecret(
    await clusterApi.get(secrets, { namespace: systemNamespace, name }, signal),
  );
  if (text === undefined) {
    return pending('TokenMissing', `no Secret ${systemNamespace}/${name} has the key "token"`);
  }
  const token = decodeLinkToken(text);
  if ('problem' in token) return pending('TokenRefused', token.problem);
  const issuer = parseLinkServerName(token.serverName);
  const namesake = issuer && (await clusterApi.get(clusterLinks, { name: issuer.name }, signal));
  if (namesake !== undefined && namesake.metadata.uid === issuer?.uid) {
    return pending('TokenRefused', 'this cluster issued the token; use it in the other cluster');
  }
  return activate(pass, token);
}

async function activate(pass: LinkReconcileContext, token: LinkToken): Promise<PendingLink | undefined> {
  const { link, ownAddresses, clock, signal } = pass;
  const { serverName, fingerprint, secret } = token;
  const trust = buildPeerLinkTrust(token, buildLinkContext(pass.record()));
  const addresses = acceptsInboundRequests(link) ? ownAddresses : [];
  const content: RedeemLinkTokenRequest = {
    secret,
    type: linkTypeOf(link),
    serverName: linkServerName(link),
    addresses,
  };
  // Ask in parallel, so that a hung member delays no other. The other cluster accepts repeated requests from the same key.
  const replies = await Promise.all(
    (link.spec.addresses ?? token.addresses).map(async (address) => ({
      address,
      ...(await requestLinkedMember({ address, path: linkPath, content }, trust, clock, signal)),
    })),
  );
  const failures = replies.filter((reply) => reply.kind !== 'answered');
  if (failures.length < replies.length) {
    await pass.save({ peer: { serverName, fingerprint, addresses: token.addresses } });
    return undefined;
  }
  const refusal = failures.find(({ kind }) => kind === 'refused');
  if (refusal !== undefined) return pending('TokenRefused', `the other cluster refused: ${refusal.message}`);
  const stranger = failures.find(({ kind }) => kind === 'stranger');
  if (stranger !== undefined) {
    const advice = 'the token was changed, its link was deleted, or another server is at that address';
    return pending(
      'FingerprintMismatch',
      `the key of ${stranger.address} does not match the token: ${advice}`,
    );
  }
  const problems = failures.slice(0, 3).map(({ address, message }) => `${address}: ${message}`);
  return pending('Unreachable', `no member of the other cluster answers: ${problems.join('; ')}`);
}

/** Deletes the token's Secret if the link owns it. A Secret that a user created is kept. */
export async function removeToken({ link, clusterApi, signal }: LinkReconcileContext): Promise<void> {
  const place = linkTokenSecretName(link.metadata.name);
  const { uid, ownerReferences = [] } = (await clusterApi.get(secrets, place, signal))?.metadata ?? {};
  if (uid === undefined || !ownerReferences.some((owner) => owner.uid === link.metadata.uid)) return;
  await clusterApi.delete(secrets, place, { uid }, signal);
}

function pending(reason: PendingLink['reason'], message: string): PendingLink {
  return { kind: 'pending', reason, message };
}
