import { X509Certificate } from 'node:crypto';

/** A connection whose peer may have presented a certificate. TLS returns `{}` if it did not, and null after the close. */
export interface PeerCertificateSource {
  getPeerCertificate(): { readonly raw?: Buffer } | null;
}

/**
 * Node 24's getPeerX509Certificate never frees the rest of the chain, and so leaks 8 kB for each certificate that a peer
 * adds.
 */
export function readPeerCertificate(
  connection: PeerCertificateSource | undefined,
): X509Certificate | undefined {
  const raw = connection?.getPeerCertificate()?.raw;
  return raw === undefined ? undefined : new X509Certificate(raw);
}
