import { secrets, type Secret } from '../../api/builtin.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { systemNamespace } from '../../api/names.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';

/** The Secret with the custom API certificate. It is a standard TLS Secret, so other tools can write it too. */
export const apiCertificateSecretRef = { namespace: systemNamespace, name: 'api-certificate' } as const;

const secretType = 'kubernetes.io/tls';

export interface CertificateFiles {
  readonly certPem: string;
  readonly keyPem: string;
}

export function buildApiCertificateSecret({ certPem, keyPem }: CertificateFiles): Secret {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...apiCertificateSecretRef },
    type: secretType,
    data: { 'tls.crt': encodeSecretText(certPem), 'tls.key': encodeSecretText(keyPem) },
  };
}

export async function storeApiCertificate(
  clusterApi: ClusterApi,
  files: CertificateFiles,
  signal: AbortSignal,
): Promise<void> {
  const secret = buildApiCertificateSecret(files);
  if ((await clusterApi.get(secrets, apiCertificateSecretRef, signal)) === undefined) {
    await clusterApi.create(secrets, secret, signal);
    return;
  }
  const { type, data } = secret;
  await clusterApi.mergePatch(secrets, apiCertificateSecretRef, { type, data }, {}, signal);
}

/** Missing keys become empty strings, which `readCertificateChain` then reports as invalid. */
export function parseApiCertificateSecret({ data = {} }: Secret): CertificateFiles {
  return { certPem: decodeSecretText(data['tls.crt']), keyPem: decodeSecretText(data['tls.key']) };
}
