import { dump } from 'js-yaml';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import type { KeyedCertificate } from './certificates.ts';

export interface AdminKubeconfig {
  /** `host:port` of the member. */
  readonly address: string;
  readonly caPem: string;
  readonly admin: KeyedCertificate;
}

/** A file for `kubectl --kubeconfig`. It holds a private key. */
export function formatKubeconfig({ address, caPem, admin }: AdminKubeconfig): string {
  return dump({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name: 'muster',
        cluster: { server: `https://${address}`, 'certificate-authority-data': encodeSecretText(caPem) },
      },
    ],
    users: [
      {
        name: 'admin',
        user: {
          'client-certificate-data': encodeSecretText(admin.certPem),
          'client-key-data': encodeSecretText(admin.keyPem),
        },
      },
    ],
    contexts: [{ name: 'muster', context: { cluster: 'muster', user: 'admin', namespace: 'default' } }],
    'current-context': 'muster',
  });
}
