import { X509Certificate } from 'node:crypto';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { isRenewalDue } from '../../reconcilers/certificate-expiry.ts';
import { signClientCertificate, type KeyedCertificate } from '../pki/certificates.ts';
import { isIssuedBy } from '../pki/is-member-of.ts';
import { publicKeyPemOf } from '../pki/keys.ts';

/** The users of a kubeconfig file. Other fields are preserved. */
export interface KubeconfigUsers {
  readonly users?: readonly NamedUser[];
}

interface NamedUser {
  readonly name: string;
  readonly user: {
    readonly 'client-certificate-data'?: string;
    readonly 'client-key-data'?: string;
    readonly token?: string;
  };
}

export interface SigningAuthority extends KeyedCertificate {
  /** PEM of all CAs whose certificates we may reissue. */
  readonly trusted: readonly string[];
}

/**
 * Returns the file with its client certificates reissued for the same keys, if they are due or the signing CA has changed.
 * Certificates of an Identity are left alone, because users issue and revoke those. Returns undefined if nothing changes.
 */
export async function withRenewedClientCerts<T extends KubeconfigUsers>(
  file: T,
  authority: SigningAuthority,
  nowMs: number,
): Promise<T | undefined> {
  const before = file.users ?? [];
  const users = await Promise.all(before.map((one) => renew(one, authority, nowMs)));
  return users.every((one, index) => one === before[index]) ? undefined : { ...file, users };
}

async function renew(named: NamedUser, authority: SigningAuthority, nowMs: number): Promise<NamedUser> {
  const { 'client-certificate-data': certData, 'client-key-data': keyData } = named.user;
  if (certData === undefined || keyData === undefined) return named;
  const certificate = new X509Certificate(decodeSecretText(certData));
  const vouching = authority.trusted.find((pem) => isIssuedBy(certificate, new X509Certificate(pem)));
  const subject = readSubject(certificate);
  // Never reissue a certificate from a foreign CA, or a revocable one (that of an Identity).
  if (vouching === undefined || subject === undefined) return named;
  const isDue = isRenewalDue(certificate.validFromDate.getTime(), certificate.validToDate.getTime(), nowMs);
  if (vouching === authority.certPem && !isDue) return named;
  const publicKeyPem = publicKeyPemOf(decodeSecretText(keyData));
  const certPem = await signClientCertificate(authority, { ...subject, publicKeyPem }, nowMs);
  return { ...named, user: { ...named.user, 'client-certificate-data': encodeSecretText(certPem) } };
}

interface Subject {
  readonly user: string;
  readonly groups: readonly string[];
}

function readSubject({ subject }: X509Certificate): Subject | undefined {
  const entries = subject.split('\n').map((line) => {
    const [type = '', ...value] = line.split('=');
    return { type, value: value.join('=') };
  });
  if (entries.some(({ type }) => type !== 'CN' && type !== 'O')) return undefined;
  const user = entries.find(({ type }) => type === 'CN')?.value;
  const groups = entries.filter(({ type }) => type === 'O').map(({ value }) => value);
  return user === undefined ? undefined : { user, groups };
}
