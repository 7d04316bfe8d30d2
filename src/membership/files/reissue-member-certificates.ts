import { type Clock, nowLowerBound } from '../../base/clock.ts';
import type { DataDir } from './data-dir.ts';
import type { MemberIdentity } from './member-identity.ts';
import { replaceFile } from '../../base/replace-file.ts';
import {
  signControllerCertificate,
  signMemberCertificate,
  type KeyedCertificate,
} from '../pki/certificates.ts';
import { publicKeyPemOf } from '../pki/keys.ts';

export interface CertificateNames {
  readonly name: string;
  /** The hosts that the certificate covers, besides the member's name. */
  readonly hosts: readonly string[];
}

/** Reissues and writes the member's certificates. The key stays the same, because members trust each other by key. */
export async function reissueMemberCertificates(
  dataDir: DataDir,
  { authority, member }: Pick<MemberIdentity, 'authority' | 'member'>,
  { name, hosts }: CertificateNames,
  clock: Clock,
): Promise<KeyedCertificate> {
  const { keyPem } = member;
  const publicKeyPem = publicKeyPemOf(keyPem);
  for (;;) {
    const by = { certPem: authority.certPem, keyPem: authority.keyPem };
    const nowMs = nowLowerBound(clock);
    const certPem = await signMemberCertificate(by, { name, hosts, publicKeyPem }, nowMs);
    const controllerPem = await signControllerCertificate(by, { name, publicKeyPem }, nowMs);
    await replaceFile(dataDir.memberCert, certPem, 0o644);
    await replaceFile(dataDir.controllerCert, controllerPem, 0o644);
    // Repeat if the CA was rotated meanwhile, because the next start expects certificates from the current CA.
    if (by.certPem === authority.certPem) return { certPem, keyPem };
  }
}
