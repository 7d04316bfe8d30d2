import type { Cluster } from '../generated/cluster.ts';

/** In the data directory: the only programs that may be run for DNS-01. */
export const acmeHooksDirectory = 'acme-hooks';

export type AcmeSettings = ReturnType<typeof acmeSettings>;

export function acmeSettings(cluster: Cluster | undefined) {
  const acme = cluster?.spec?.acme ?? {};
  return {
    domains: acme.domains?.toSorted() ?? [],
    agreeToTerms: acme.agreeToTerms ?? false,
    email: acme.email,
    directoryURL: acme.directoryURL ?? 'https://acme-v02.api.letsencrypt.org/directory',
    caBundle: acme.caBundle,
    httpPort: acme.httpPort ?? 80,
    /** Absent for HTTP-01. */
    dnsHook: acme.dnsHook,
    dnsWaitSeconds: acme.dnsWaitSeconds ?? 60,
  } as const;
}
