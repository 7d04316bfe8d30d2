import { X509Certificate } from 'node:crypto';
import { authorityPath } from '../../api/cluster/authority.ts';
import type { PublicSiteTrust } from '../../api/link/link-secrets.ts';
import { describeError } from '../../base/describe-error.ts';
import type { LinkProbe, PendingLink } from '../../reconcilers/clusterlink/link-status.ts';
import { fetchAuthority, fetchFingerprint } from '../client/inspect-member.ts';
import { fingerprintOf } from '../pki/keys.ts';
import { requestLinkedMember } from './request-linked-member.ts';
import { buildPublicLinkTrust } from './dial-link.ts';
import type { LinkReconcileContext } from './link-reconcile-context.ts';
import { describeFailure } from './probe-peer.ts';

// One CA, plus a second one during a rotation.
const maxAuthorities = 2;

/** Probes a public link. The other cluster does not know the link, and is verified by its CA, as its own clients do. */
export async function probePublicLink(pass: LinkReconcileContext): Promise<LinkProbe | PendingLink> {
  const { link, clock, signal } = pass;
  const { site: known } = pass.record();
  const site = known !== undefined && known.confirmed === link.spec.fingerprint ? known : await confirm(pass);
  if ('kind' in site) return site;
  const replies = await Promise.all(
    (link.spec.addresses ?? []).map(async (address) => ({
      address,
      reply: await requestLinkedMember(
        { address, path: authorityPath },
        buildPublicLinkTrust(site),
        clock,
        signal,
      ),
    })),
  );
  const answers = replies.flatMap(({ reply }) => (reply.kind === 'answered' ? [reply] : []));
  const authorities =
    answers.map(({ body }) => readAuthorities(body['certificates'])).find(Boolean) ?? site.authorities;
  const memberKeys = answers.length === 0 ? site.memberKeys : answers.map(({ key }) => key);
  await pass.save({ site: { ...site, authorities, memberKeys } });
  return {
    kind: 'asked',
    fingerprint: fingerprintOf(authorities.join('')),
    members: replies.map(({ address, reply }) =>
      reply.kind === 'answered' ? { address, state: 'Active' } : describeFailure(address, reply),
    ),
  };
}

async function confirm({
  link,
  clock,
  signal,
}: LinkReconcileContext): Promise<PendingLink | PublicSiteTrust> {
  const { addresses = [], fingerprint: confirmed } = link.spec;
  if (confirmed !== undefined) {
    const found = await Promise.allSettled(
      addresses.map((address) => fetchAuthority(address, confirmed, { clock, signal })),
    );
    const [authority] = found.flatMap((one) => (one.status === 'fulfilled' ? (one.value ?? []) : []));
    if (authority !== undefined) return { confirmed, authorities: [authority], memberKeys: [] };
  }
  try {
    const fingerprint = await Promise.any(addresses.map((address) => fetchFingerprint(address, clock)));
    const shows = `the other cluster has the fingerprint ${fingerprint}`;
    return confirmed === undefined
      ? {
          kind: 'pending',
          fingerprint,
          reason: 'Unconfirmed',
          message: `${shows}; if that is correct, set it in spec.fingerprint`,
        }
      : {
          kind: 'pending',
          fingerprint,
          reason: 'FingerprintMismatch',
          message: `${shows}, which does not match spec.fingerprint`,
        };
  } catch (error) {
    const { errors } = error as AggregateError; // Promise.any rejects with an AggregateError
    return {
      kind: 'pending',
      reason: 'Unreachable',
      message: errors.slice(0, 3).map(describeError).join('; '),
    };
  }
}

function readAuthorities(told: unknown): readonly string[] | undefined {
  if (!Array.isArray(told) || told.length === 0 || told.length > maxAuthorities) return undefined;
  try {
    return told.map((pem) => new X509Certificate(String(pem)).toString());
  } catch {
    return undefined; // The caller keeps the CAs that it already has.
  }
}
