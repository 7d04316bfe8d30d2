import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  X509Certificate,
  type KeyObject,
} from 'node:crypto';

import { sha256Hex } from '../../base/sha256-hex.ts';

/** ECDSA P-256: small, fast, and understood by every TLS client. */
export function createPrivateKeyPem(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** The public half, as PEM (SubjectPublicKeyInfo). */
export function publicKeyPemOf(privateKeyPem: string): string {
  return createPublicKey(createPrivateKey(privateKeyPem)).export({ type: 'spki', format: 'pem' }).toString();
}

/** The identity of a member: SHA-256 of its public key (DER SubjectPublicKeyInfo), lower-case hex. */
export function pinOfKey(key: KeyObject): string {
  return sha256Hex(key.export({ type: 'spki', format: 'der' }));
}

/** Parses a PEM public key. Returns undefined if it is invalid or not ECDSA P-256. */
export function parsePublicKey(pem: string): KeyObject | undefined {
  let key: KeyObject;
  try {
    key = createPublicKey(pem);
  } catch {
    return undefined; // The caller reports that the input is not a key.
  }
  const isP256 = key.asymmetricKeyType === 'ec' && key.asymmetricKeyDetails?.namedCurve === 'prime256v1';
  return isP256 ? key : undefined;
}

/** Returns the SHA-256 of a certificate (DER) in lower-case hex, as in a join token. Of a PEM bundle, uses the first one. */
export function fingerprintOf(certificate: X509Certificate | string): string {
  return sha256Hex((typeof certificate === 'string' ? new X509Certificate(certificate) : certificate).raw);
}
