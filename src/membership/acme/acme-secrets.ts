import { createHash, createPublicKey } from 'node:crypto';
import { secrets, type Secret } from '../../api/builtin.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { systemNamespace } from '../../api/names.ts';
import type { StoredCertificate } from '../../reconcilers/cluster/acme-plan.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { listSubjectAltNames } from '../authority/served-tls-identity.ts';
import {
  buildApiCertificateSecret,
  parseApiCertificateSecret,
  type CertificateFiles,
} from '../client/api-certificate-secret.ts';
import { readCertificateChain, type ChainProblem } from '../client/certificate-chain.ts';
import { createPrivateKeyPem } from '../pki/keys.ts';

export const accountSecretRef = { namespace: systemNamespace, name: 'acme-account' } as const;
export const certificateSecretRef = { namespace: systemNamespace, name: 'acme-certificate' } as const;

const directoryAnnotation = 'muster.dev/acme-directory';
const accountKey = 'account.key';
// A CA may issue a certificate that is valid from now by its own clock, which may be ahead of ours.
const clockSkewMs = 5 * 60_000;

export interface IssuedCertificate extends CertificateFiles, StoredCertificate {
  readonly fingerprint: string;
}

export function buildIssuedSecret(files: CertificateFiles, directoryURL: string): Secret {
  return {
    ...buildApiCertificateSecret(files),
    metadata: { ...certificateSecretRef, annotations: { [directoryAnnotation]: directoryURL } },
  };
}

export function readIssuedCertificate(secret: Secret, nowMs: number): ChainProblem | IssuedCertificate {
  const files = parseApiCertificateSecret(secret);
  const now = readCertificateChain(files.certPem, files.keyPem, nowMs);
  const chain =
    'problem' in now ? readCertificateChain(files.certPem, files.keyPem, nowMs + clockSkewMs) : now;
  if ('problem' in chain) return 'problem' in now ? now : chain;
  const {
    certificates: [first],
    fingerprint,
    expiresMs,
  } = chain;
  const directoryURL = secret.metadata.annotations?.[directoryAnnotation] ?? '';
  const domains = listSubjectAltNames(first.toString()).toSorted();
  return {
    ...files,
    fingerprint,
    domains,
    directoryURL,
    validFromMs: first.validFromDate.getTime(),
    expiresMs,
  };
}

/** Returns the ACME account key, and creates it on first use. The same key is used with every CA. */
export async function ensureAccountKey(
  clusterApi: Pick<ClusterApi, 'create' | 'get'>,
  signal: AbortSignal,
): Promise<string> {
  const stored = await clusterApi.get(secrets, accountSecretRef, signal);
  if (stored !== undefined) return readAccountKey(stored);
  const data = { [accountKey]: encodeSecretText(createPrivateKeyPem()) };
  return readAccountKey(
    await clusterApi.create(
      secrets,
      { apiVersion: 'v1', kind: 'Secret', metadata: { ...accountSecretRef }, data },
      signal,
    ),
  );
}

function readAccountKey({ data = {} }: Secret): string {
  return decodeSecretText(data[accountKey]);
}

/** Returns the RFC 7638 thumbprint of the account's EC key, or undefined if there is no valid key. */
export function readThumbprint(account: Secret | undefined): string | undefined {
  try {
    const { crv, kty, x, y } = createPublicKey(account === undefined ? '' : readAccountKey(account)).export({
      format: 'jwk',
    });
    return createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
  } catch {
    return undefined; // The leader reports an invalid key when it places an order.
  }
}
