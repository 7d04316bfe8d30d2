import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { serveTlsIdentity } from '../authority/served-tls-identity.ts';
import { isWildcard, parseAddress } from '../client/address.ts';
import { reissueMemberCertificates } from '../files/reissue-member-certificates.ts';
import type { AddressesDeps, MemberEndpoints } from './member-endpoints.ts';
import type { DesiredListeners } from './plan-listeners.ts';

/** Returns the names and IP addresses at which this member is reached. Its certificate must cover all of them. */
export function listCertificateHosts(
  address: string,
  { addresses, virtualAddress }: DesiredListeners,
  localAddresses: readonly string[],
): readonly string[] {
  const all = [address, ...addresses, ...(virtualAddress === undefined ? [] : [virtualAddress])];
  const hosts = all.flatMap((one) => {
    const parsed = parseAddress(one);
    if (parsed.problem !== undefined) return [];
    return isWildcard(parsed.host) ? localAddresses.filter((ip) => isIP(ip) !== 0) : [parsed.host];
  });
  return [...new Set(hosts)];
}

/** Reissues the member's certificate if it does not cover all of `hosts`. */
export async function ensureCertificateCoversHosts(
  { context, apiServer }: AddressesDeps,
  at: MemberEndpoints,
  hosts: readonly string[],
): Promise<void> {
  const { dataDir, identity, clock, logger } = context;
  const asked = hosts.join(' ');
  if (asked === at.certifiedFor) return;
  if (lacksHost(at.certPem, hosts)) {
    const { name } = at.config;
    at.certPem = (await reissueMemberCertificates(dataDir, identity, { name, hosts }, clock)).certPem;
    await serveTlsIdentity(apiServer, identity, { name, certPem: at.certPem }, clock);
    logger.info({ hosts }, 'the certificate of this member now covers more addresses');
  }
  at.certifiedFor = asked;
}

/** Whether the certificate fails host name verification for any of `hosts`. */
function lacksHost(certPem: string, hosts: readonly string[]): boolean {
  const certificate = new X509Certificate(certPem);
  return hosts.some((host) => {
    const found = isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host);
    return found === undefined;
  });
}
