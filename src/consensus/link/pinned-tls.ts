import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

export interface TlsMaterial {
  readonly certPem: string;
  readonly keyPem: string;
}

/** The ALPN protocols that members use with each other on their single port. */
export const raftProtocol = 'muster-raft/1';
export const peerProtocol = 'muster-peer/1';

/** Returns the SHA-256 of the public key that the peer proved to hold, or undefined if it presented no certificate. */
export function peerKeySha256(socket: TLSSocket): string | undefined {
  try {
    const certificate = readPeerCertificate(socket);
    return certificate === undefined ? undefined : publicKeySha256(certificate);
  } catch {
    return undefined; // An unknown client's key may be of a type that cannot be exported. No member has such a key.
  }
}

export function publicKeySha256(certificate: X509Certificate | string): string {
  const parsed = typeof certificate === 'string' ? new X509Certificate(certificate) : certificate;
  const der = parsed.publicKey.export({ type: 'spki', format: 'der' });
  return sha256Hex(der);
}

/**
 * TLS options for both ends of a connection between members. Chain and dates are not checked, because
 * trust is by key: the caller compares `peerKeySha256` before it lets a byte through. TLS 1.3 makes both
 * sides prove possession of their keys.
 */
export const pinnedTlsOptions = { minVersion: 'TLSv1.3', rejectUnauthorized: false } as const;
