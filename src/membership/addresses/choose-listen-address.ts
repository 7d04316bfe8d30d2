import { isIP } from 'node:net';
import { isWildcard, requireAddress, type HostPort } from '../client/address.ts';
import type { MemberConfig } from '../files/config.ts';

type MemberEndpoints = Pick<MemberConfig, 'address' | 'listen'>;

/** Returns the listen address: the configured host if it is an IP address, or the wildcard if it is a DNS name. */
export function chooseListenAddress({ address, listen }: MemberEndpoints): HostPort {
  const { host, port } = requireAddress(listen ?? address);
  return isIP(host) === 0 ? { host: '::', port } : { host, port };
}

/**
 * Returns the additional listener that the member's next address needs, or undefined if the current one covers it. A DNS
 * name with the same port counts as covered, because a wildcard listener would conflict with the current one. The other
 * members check that the name reaches this member.
 */
export function chooseNextListenAddress(next: MemberEndpoints, now: HostPort): HostPort | undefined {
  const wanted = chooseListenAddress(next);
  const isOpen = wanted.host === now.host || isWildcard(wanted.host) || isWildcard(now.host);
  return isOpen && wanted.port === now.port ? undefined : wanted;
}
