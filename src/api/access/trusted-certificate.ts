import { X509Certificate } from 'node:crypto';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { Identity } from '../generated/identity.ts';

const onePem = /^-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----$/;

/** Returns undefined unless the text is exactly one certificate, so that a private key is never stored with it. */
export function parseCertificate(pem: string): X509Certificate | undefined {
  try {
    return onePem.test(pem.trim()) ? new X509Certificate(pem) : undefined;
  } catch {
    return undefined;
  }
}

/** Returns LXD's fingerprint of a PEM certificate: the SHA-256 of its DER form. */
export function fingerprintOfPem(pem: string): string {
  return sha256Hex(parseCertificate(pem)?.raw ?? '');
}

export function listFingerprints(identity: Identity | undefined): readonly string[] {
  return (identity?.spec.certificates ?? []).map(({ certificate }) => fingerprintOfPem(certificate));
}
