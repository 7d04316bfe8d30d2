import { clientAddressOf } from '../../api/cluster/client-address.ts';
import { addDuration } from '../../api/formats/duration.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import type { Member } from '../../api/generated/member.ts';
import type { FailoverScope } from '../../api/link/failover.ts';
import type { LinkType } from '../../api/link/link.ts';
import { maxLinkAddresses } from '../client/link-token.ts';

/** GET probes a member, and POST redeems a token. Both work only on a TLS connection with a link's server name. */
export const linkPath = '/muster/v1/link';

/** The request that redeems a link token. The caller's key is that of the connection. */
export interface RedeemLinkTokenRequest {
  readonly secret: string;
  readonly type: LinkType;
  readonly serverName: string;
  readonly addresses: readonly string[];
}

/** What a member reports to the other cluster. */
export interface LinkReport {
  readonly member: string;
  readonly addresses: readonly string[];
  readonly estate: FailoverScope;
}

/** Returns the addresses at which other clusters reach this one, which are the members' client addresses. */
export function listOwnAddresses(members: readonly Member[]): readonly string[] {
  const joined = members.filter(({ status }) => status?.id !== undefined);
  return [...new Set(joined.map(clientAddressOf))].toSorted().slice(0, maxLinkAddresses);
}

export function tokenExpiryMs({ metadata, spec }: ClusterLink): number {
  return addDuration(Date.parse(metadata.creationTimestamp ?? ''), spec.tokenExpiry ?? '15d') ?? 0;
}
