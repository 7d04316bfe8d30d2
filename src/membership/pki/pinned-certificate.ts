import { X509Certificate, createECDH, createPrivateKey, hkdfSync } from 'node:crypto';
import { lxdServerName } from '../../api/names.ts';
import { type KeyedCertificate, signServerCertificate } from './certificates.ts';
import { publicKeyPemOf } from './keys.ts';

// Lets an LXD client that pinned one member's certificate connect to all members. LXD's Go client pins the first certificate
// that it is served (the anchor), then trusts it as a CA and requests its first DNS name by SNI. So all members' anchors share
// one subject and key, and each member answers that SNI name with a leaf signed by that key. Any pinned anchor then verifies
// any member's leaf, until the cluster CA's key is rotated.

/** The key of all anchors. It is derived from the CA's key, which every member holds, so nothing has to be distributed. */
export function deriveAnchorKey({ keyPem }: KeyedCertificate): string {
  const { d: secret = '' } = createPrivateKey(keyPem).export({ format: 'jwk' });
  const scalar = Buffer.from(hkdfSync('sha256', secret, '', 'muster lxd api anchor', 32));
  // Keeps the scalar below the order of the curve.
  scalar.writeUInt8(scalar.readUInt8(0) & 0x7f, 0);
  const pair = createECDH('prime256v1');
  pair.setPrivateKey(scalar);
  const point = pair.getPublicKey();
  const [d, x, y] = [scalar, point.subarray(1, 33), point.subarray(33)].map((one) =>
    one.toString('base64url'),
  );
  const key = { kty: 'EC', crv: 'P-256', d: d ?? '', x: x ?? '', y: y ?? '' };
  return createPrivateKey({ format: 'jwk', key }).export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** The CA signs it, so clients that trust the CA accept it in place of the member's certificate. */
export function signAnchor(
  authority: KeyedCertificate,
  hosts: readonly string[],
  nowMs: number,
): Promise<string> {
  const publicKeyPem = publicKeyPemOf(deriveAnchorKey(authority));
  const request = { commonName: 'muster-lxd-api', hosts: [lxdServerName, ...hosts], publicKeyPem };
  return signServerCertificate(authority, request, nowMs);
}

/** Whether this CA signed the anchor, and the anchor has the same hosts as the member's certificate and expires no earlier. */
export function isAnchorCurrent(anchorPem: string, authority: KeyedCertificate, memberPem: string): boolean {
  try {
    const anchor = new X509Certificate(anchorPem);
    const member = new X509Certificate(memberPem);
    return (
      anchor.verify(new X509Certificate(authority.certPem).publicKey) &&
      anchor.subjectAltName === `DNS:${lxdServerName}, ${member.subjectAltName ?? ''}` &&
      anchor.validToDate >= member.validToDate
    );
  } catch {
    return false; // A damaged file is replaced.
  }
}

export function signLeaf(anchor: KeyedCertificate, nowMs: number): Promise<string> {
  const publicKeyPem = publicKeyPemOf(anchor.keyPem);
  return signServerCertificate(
    anchor,
    { commonName: lxdServerName, hosts: [lxdServerName], publicKeyPem },
    nowMs,
  );
}
