import { X509Certificate } from 'node:crypto';
import type { ConfigMap } from '../../api/builtin.ts';
import { systemNamespace } from '../../api/names.ts';

/** The ConfigMap that holds the renewed CA certificate once the original nears expiry. The certificate is not secret. */
export const renewedCaConfigMapRef = { namespace: systemNamespace, name: 'cluster-authority' } as const;

export const authorityCertificateKey = 'ca.crt';

/**
 * Returns the ConfigMap's certificate if it has the same subject and key as `ownPem` and expires later. The key is checked
 * because permission to write ConfigMaps must not be enough to replace the CA.
 */
export function readRenewedCaCertificate(stored: ConfigMap | undefined, ownPem: string): string | undefined {
  const certPem = stored?.data?.[authorityCertificateKey];
  if (certPem === undefined) return undefined;
  const own = new X509Certificate(ownPem);
  try {
    const offered = new X509Certificate(certPem);
    const isOurs = offered.ca && offered.subject === own.subject && offered.publicKey.equals(own.publicKey);
    const isLater = offered.validToDate.getTime() > own.validToDate.getTime();
    return isOurs && isLater && offered.verify(own.publicKey) ? certPem : undefined;
  } catch {
    return undefined; // The text is not a certificate.
  }
}
