import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { memberSettings, networkSettings } from '../../api/defaults.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Network, NetworkStatusOvn } from '../../api/generated/network.ts';
import { isOverlayBridge } from '../../api/network/network.ts';
import { isOvn } from '../../api/network/ovn.ts';
import { compareText } from '../../base/compare-text.ts';
import { deriveSlaacAddress } from '../../base/net/eui64.ts';
import { isInRanges, allocatableRanges, walkRangesDown } from '../../base/net/ipv4-ranges.ts';
import { hostOfCidr } from '../../base/net/subnets.ts';
import { hashOf, omitAbsentValues } from './rows.ts';

/** A network's route to its uplink. */
export interface UplinkRoute {
  readonly uplink: string;
  readonly vlan?: number | undefined;
  /** The addresses of the router and its next hop, with the uplink's prefix length. */
  readonly legs: readonly { readonly own: string; readonly next: string }[];
  readonly nameservers: readonly string[];
  /** The first live gateway carries all traffic. */
  readonly gateways: readonly { readonly member: string; readonly chassis: string }[];
}

export type UplinkRouteResult = UplinkRoute | { readonly problem: string };

// The number of gateways is limited because each chassis monitors every gateway of its networks.
const maxGateways = 5;

export function routerHwaddr(network: Network): string {
  const bytes = hashOf(network.metadata.uid ?? '', 'router').match(/../g) ?? [];
  return networkSettings(network).bridge.hwaddr ?? ['02', ...bytes.slice(0, 5)].join(':');
}

/** Plans the route of each network that has an uplink. A router keeps its address; if two have the same, the older one does. */
export function planUplinkRoutes(
  networks: readonly Network[],
  members: readonly Member[],
  reserved: Iterable<string> = [],
): ReadonlyMap<string, UplinkRouteResult> {
  const byName = new Map(networks.map((network) => [network.metadata.name, network]));
  const rankOf = ({ metadata, spec, status }: Network): string =>
    `${status?.ovn?.uplink === spec.ovn?.uplink && status?.ovn?.ipv4Address !== undefined ? 0 : 1} ${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  const taken = new Set(reserved);
  const ways = new Map<string, UplinkRouteResult>();
  for (const network of networks.filter(isOvn).toSorted((a, b) => compareText(rankOf(a), rankOf(b)))) {
    const name = network.spec.ovn?.uplink;
    if (name === undefined) continue;
    const uplink = byName.get(name);
    const way =
      uplink === undefined
        ? 'does not exist'
        : (findUplinkProblem(uplink) ?? planUplinkRoute(network, uplink, members, taken));
    ways.set(network.metadata.name, typeof way === 'string' ? { problem: `its uplink ${name} ${way}` } : way);
  }
  return ways;
}

export function describeUplinkRoute({ uplink, legs, gateways }: UplinkRoute): NetworkStatusOvn {
  const [ipv4Address, ipv6Address] = [false, true].map((isIpv6) =>
    legs.map(({ own }) => hostOfCidr(own)).find((one) => one.includes(':') === isIpv6),
  );
  return { uplink, ipv4Address, ipv6Address, gateways: gateways.map(({ member }) => member) };
}

function findUplinkProblem(uplink: Network): string | undefined {
  // A bridge that spans members cannot be an uplink: its gateway has a different MAC address on each member, which an OVN
  // router would not learn after a failover.
  if (isOverlayBridge(uplink)) return 'spans the members; use a bridge in the mode standard';
  return uplink.spec.uplink === undefined
    ? 'has no spec.uplink, which defines the addresses for routers'
    : undefined;
}

function planUplinkRoute(
  network: Network,
  uplink: Network,
  members: readonly Member[],
  taken: Set<string>,
): UplinkRoute | string {
  const { name } = uplink.metadata;
  const {
    ovnRanges = [],
    ipv4Gateway = uplink.status?.ipv4Address,
    ipv6Gateway = uplink.status?.ipv6Address,
    nameservers,
  } = uplink.spec.uplink ?? {};
  const ipv6 =
    network.status?.ipv6Address === undefined
      ? undefined
      : deriveSlaacAddress(ipv6Gateway, routerHwaddr(network));
  const legs =
    ipv6 === undefined || ipv6Gateway === undefined ? [] : [{ own: `${ipv6}/64`, next: ipv6Gateway }];
  if (ipv4Gateway !== undefined && ovnRanges.length > 0 && networkSettings(network).ipv4.address !== 'none') {
    const ranges = allocatableRanges({ address: ipv4Gateway, dhcpRanges: ovnRanges });
    const isFree = (address: string): boolean =>
      isInRanges(ranges, address) && address !== hostOfCidr(ipv4Gateway) && !taken.has(address);
    const own =
      omitAbsentValues(network.status?.ovn?.ipv4Address).find(isFree) ?? walkRangesDown(ranges).find(isFree);
    if (own === undefined) return `has no free address of ${ipv4Gateway} in spec.uplink.ovnRanges`;
    taken.add(own);
    legs.unshift({ own: ipv4Gateway.replace(/^[^/]*/, own), next: ipv4Gateway });
  }
  if (legs.length === 0)
    return 'has no address for it; IPv4 needs a gateway and spec.uplink.ovnRanges, IPv6 a gateway in a /64';
  return {
    uplink: name,
    vlan: uplink.spec.vlan,
    legs,
    nameservers: nameservers ?? legs.map(({ next }) => hostOfCidr(next)),
    gateways: chooseGateways(network, name, members),
  };
}

/** Orders the gateways differently for each network, to spread the load. Liveness is left to OVN, which detects it faster. */
function chooseGateways(
  { metadata }: Network,
  uplink: string,
  members: readonly Member[],
): UplinkRoute['gateways'] {
  const marked = members.filter(({ spec }) => spec.roles?.includes('ovn-chassis') === true);
  return (marked.length > 0 ? marked : withoutWitnesses(members))
    .filter(
      (member) => !memberSettings(member.spec).evacuated && member.metadata.deletionTimestamp === undefined,
    )
    .flatMap(({ metadata: { name: member }, status }) => {
      const { chassis, uplinks = [] } = status?.ovn ?? {};
      return chassis !== undefined && uplinks.includes(uplink)
        ? [{ member, chassis, rank: hashOf(metadata.uid ?? '', chassis) }]
        : [];
    })
    .toSorted((a, b) => compareText(a.rank, b.rank))
    .slice(0, maxGateways)
    .map(({ member, chassis }) => ({ member, chassis }));
}
