import { X509Certificate } from 'node:crypto';
import type { ApiServer } from '../../apiserver/api-server.ts';
import type { CertificateAndKey } from '../../apiserver/http/serving-certificates.ts';
import { type Clock, nowLowerBound } from '../../base/clock.ts';
import { signMemberCertificate } from '../pki/certificates.ts';
import { publicKeyPemOf } from '../pki/keys.ts';
import type { MemberIdentity } from '../files/member-identity.ts';

export interface ServedTlsIdentity {
  /** Served to members and joining hosts. */
  readonly tls: CertificateAndKey;
  /** Served to clients, which may trust only the old CA. */
  readonly outward?: CertificateAndKey;
}

interface Shown {
  readonly name: string;
  /** The member's certificate as it is on disk. */
  readonly certPem: string;
}

/** The chain includes the CA, so that a host with only a join token can check the CA's fingerprint. */
export async function buildServedTlsIdentity(
  { authority, member: { keyPem } }: Pick<MemberIdentity, 'authority' | 'member'>,
  { name, certPem }: Shown,
  clock: Pick<Clock, 'now'>,
): Promise<ServedTlsIdentity> {
  const { shown } = authority;
  const tls = { certPem: certPem + authority.certPem, keyPem };
  if (shown.certPem === authority.certPem) return { tls };
  const request = { name, hosts: listSubjectAltNames(certPem), publicKeyPem: publicKeyPemOf(keyPem) };
  const outward = await signMemberCertificate(shown, request, nowLowerBound(clock));
  return { tls, outward: { certPem: outward + shown.certPem, keyPem } };
}

export async function serveTlsIdentity(
  apiServer: Pick<ApiServer, 'replaceCertificate'>,
  identity: Pick<MemberIdentity, 'authority' | 'member'>,
  shown: Shown,
  clock: Pick<Clock, 'now'>,
): Promise<void> {
  for (;;) {
    const { trusted } = identity.authority;
    const { tls, outward } = await buildServedTlsIdentity(identity, shown, clock);
    // Retry if the CA was rotated during the signing.
    if (identity.authority.trusted !== trusted) continue;
    apiServer.replaceCertificate(tls, outward);
    return;
  }
}

/** Returns the DNS names and IP addresses in a certificate. */
export function listSubjectAltNames(certPem: string): readonly string[] {
  const { subjectAltName = '' } = new X509Certificate(certPem);
  return subjectAltName.split(', ').map((entry) => entry.replace(/^(DNS|IP Address):/, ''));
}
