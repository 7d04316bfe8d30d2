import { readFile } from 'node:fs/promises';
import type { ApiServer } from '../../apiserver/api-server.ts';
import type { PinnedCertificates } from '../../apiserver/http/serving-certificates.ts';
import { nowLowerBound } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { listSubjectAltNames } from '../authority/served-tls-identity.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { deriveAnchorKey, isAnchorCurrent, signAnchor, signLeaf } from '../pki/pinned-certificate.ts';

export interface PinnedCertificateFollower {
  /** Serves the current certificates for LXD's clients, or none if `isEnabled` returns false. */
  refresh(): void;
  /** Resolves when the last refresh has finished. */
  settled(): Promise<void>;
}

export function followPinnedCertificate(
  member: OwnMember,
  apiServer: Pick<ApiServer, 'showPinned'>,
  isEnabled: () => boolean,
): PinnedCertificateFollower {
  let last = Promise.resolve();
  return {
    refresh() {
      last = last
        .then(async () => apiServer.showPinned(isEnabled() ? await providePinned(member) : undefined))
        .catch((error: unknown) => {
          member.logger.warn(
            { reason: describeError(error) },
            "cannot sign the certificate for LXD's clients",
          );
        });
    },
    settled: () => last,
  };
}

/** Returns the certificates for LXD's clients. The pinned one is kept in a file, as trust tokens name its fingerprint. */
async function providePinned({ dataDir, identity, clock }: OwnMember): Promise<PinnedCertificates> {
  const authority = identity.authority.shown;
  const memberPem = await readFile(dataDir.memberCert, 'utf8');
  let certPem = await readFile(dataDir.lxdCert, 'utf8').catch(() => '');
  if (!isAnchorCurrent(certPem, authority, memberPem)) {
    certPem = await signAnchor(authority, listSubjectAltNames(memberPem), nowLowerBound(clock));
    await replaceFile(dataDir.lxdCert, certPem, 0o644);
  }
  const keyPem = deriveAnchorKey(authority);
  return {
    anchor: { certPem: certPem + authority.certPem, keyPem },
    leaf: { certPem: await signLeaf({ certPem, keyPem }, nowLowerBound(clock)), keyPem },
  };
}
