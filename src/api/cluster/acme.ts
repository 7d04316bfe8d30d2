import type { Cluster } from '../generated/cluster.ts';

/** The subdirectory of the data directory that holds the only programs that may be run for DNS-01 challenges. */
export const acmeHooksDirectory = 'acme-hooks';

export interface AcmeSettings {
  readonly domains: readonly string[];
  readonly agreeToTerms: boolean;
  readonly email: string | undefined;
  readonly directoryURL: string;
  readonly caBundle: string | undefined;
  readonly httpPort: number;
  /** The program that answers DNS-01 challenges. Absent for HTTP-01. */
  readonly dnsHook: string | undefined;
  readonly dnsWaitSeconds: number;
}

export function acmeSettings(cluster: Cluster | undefined): AcmeSettings {
  const {
    domains = [],
    agreeToTerms = false,
    email,
    caBundle,
    dnsHook,
    ...others
  } = cluster?.spec?.acme ?? {};
  const {
    directoryURL = 'https://acme-v02.api.letsencrypt.org/directory',
    httpPort = 80,
    dnsWaitSeconds = 60,
  } = others;
  return {
    domains: domains.toSorted(),
    agreeToTerms,
    email,
    directoryURL,
    caBundle,
    httpPort,
    dnsHook,
    dnsWaitSeconds,
  };
}
