import { X509Certificate } from 'node:crypto';
import { membersGroup } from '../../api/names.ts';
import { pinOfKey } from './keys.ts';

export interface MemberTrust {
  /** Returns the PEM of the trusted CAs. */
  readonly authorities: () => readonly string[];
  /** Whether the key belongs to a member. Such a key needs no CA, which may have been rotated. */
  readonly isKnownKey?: (publicKeySha256: string) => boolean;
}

/**
 * Recognises a member's certificate by its key or by the CA's signature. Validity dates are ignored, because an expired
 * certificate must never stop members from communicating. The name is ignored too, because members are selected by address.
 */
export function isMemberOf({
  authorities,
  isKnownKey = () => false,
}: MemberTrust): (certificate: X509Certificate) => boolean {
  return (certificate) => {
    if (isKnownKey(pinOfKey(certificate.publicKey))) return true;
    if (!certificate.subject.split('\n').includes(`O=${membersGroup}`)) return false;
    return authorities().some((pem) => isIssuedBy(certificate, new X509Certificate(pem)));
  };
}

export function isIssuedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}
