import type { Secret } from '../../api/builtin.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { systemNamespace } from '../../api/names.ts';

/** Where the certificate is kept that people have brought for the API: a Secret as other tools make them too. */
export const apiCertificatePlace = { namespace: systemNamespace, name: 'api-certificate' } as const;

const secretType = 'kubernetes.io/tls';

export interface CertificateFiles {
  readonly certPem: string;
  readonly keyPem: string;
}

export function buildApiCertificateSecret({ certPem, keyPem }: CertificateFiles): Secret {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...apiCertificatePlace },
    type: secretType,
    data: { 'tls.crt': encodeSecretText(certPem), 'tls.key': encodeSecretText(keyPem) },
  };
}

/** Texts that are missing are empty: reading the chain says what is wrong with it. */
export function parseApiCertificateSecret({ data = {} }: Secret): CertificateFiles {
  return { certPem: decodeSecretText(data['tls.crt']), keyPem: decodeSecretText(data['tls.key']) };
}
