import { createPublicKey, X509Certificate } from 'node:crypto';
import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { systemNamespace } from '../../api/names.ts';
import {
  ovnAuthoritySecret,
  type OvnCredentials,
  type OvnSigner,
  type SigningKey,
} from '../../api/network/ovn.ts';
import { type Clock, nowLowerBound, nowUpperBound } from '../../base/clock.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';

export interface OvnAuthority {
  readonly certPem: string;
  /** Returns the given certificate while it is valid, or a new one. Undefined for an invalid key. */
  certify(name: string, publicKeyPem: string, certPem: string | undefined): Promise<string | undefined>;
  /** The credentials with which the controllers connect to OVN. */
  readonly credentials: OvnCredentials;
}

/**
 * Returns a reader of the OVN CA. It reads the Secret each time and creates a new CA if that is gone, which is how to rotate
 * it.
 */
export function createAuthorityReader(clusterApi: ClusterApi, signer: OvnSigner, clock: Clock) {
  const held: { authority?: OvnAuthority } = {};
  const name = { namespace: systemNamespace, name: ovnAuthoritySecret };
  async function load(signal: AbortSignal): Promise<SigningKey> {
    const { data } = (await clusterApi.get(secrets, name, signal)) ?? {};
    const decode = (key: string): string => decodeSecretText(data?.[key]);
    if (data !== undefined) {
      if (hasBegun(decode('tls.crt'), clock))
        return { certPem: decode('tls.crt'), keyPem: decode('tls.key') };
      await clusterApi.delete(secrets, name, {}, signal);
    }
    const made = await signer.createAuthority(nowLowerBound(clock));
    const stringData = { 'tls.crt': made.certPem, 'tls.key': made.keyPem };
    await clusterApi.create(
      secrets,
      { apiVersion: 'v1', kind: 'Secret', metadata: name, stringData },
      signal,
    );
    return made;
  }
  return async (signal: AbortSignal): Promise<OvnAuthority> => {
    const key = await load(signal);
    if (held.authority?.certPem === key.certPem) return held.authority;
    const issuer = new X509Certificate(key.certPem);
    const own = signer.createKey();
    const certPem = await signer.sign(key, 'muster-controllers', own.publicKeyPem, nowLowerBound(clock));
    return (held.authority = {
      certPem: key.certPem,
      credentials: { caPem: key.certPem, certPem, keyPem: own.keyPem },
      async certify(member, publicKeyPem, known) {
        if (known !== undefined && isIssued(known, issuer, publicKeyPem) && hasBegun(known, clock))
          return known;
        return signer.sign(key, member, publicKeyPem, nowLowerBound(clock)).catch(() => undefined);
      },
    });
  };
}

/** A new CA interrupts OVN's connections, so a certificate must be from the future by either time. */
function hasBegun(certPem: string, clock: Clock): boolean {
  return new X509Certificate(certPem).validFromDate.getTime() <= nowUpperBound(clock);
}

function isIssued(certPem: string, issuer: X509Certificate, publicKeyPem: string): boolean {
  try {
    const certificate = new X509Certificate(certPem);
    return (
      certificate.verify(issuer.publicKey) && certificate.publicKey.equals(createPublicKey(publicKeyPem))
    );
  } catch {
    return false; // A member has written an invalid certificate or key.
  }
}
