import ipaddr from 'ipaddr.js';

export interface AddressFacts {
  /** The other members that have a host. */
  readonly others: readonly { readonly name: string; readonly address: string }[];
  /** The IP addresses of DNS names, if the caller can resolve them. */
  readonly resolved?: ReadonlyMap<string, readonly string[]>;
  /** The subnets of the caller's host. Only they tell a broadcast address from another. */
  readonly subnets?: readonly string[];
  /** The cluster's virtual address, as `host:port`. */
  readonly virtualAddress?: string | undefined;
}

type Ip = ReturnType<typeof ipaddr.process>;

const unusableRanges: Readonly<Record<string, string>> = {
  unspecified: 'a wildcard address',
  multicast: 'a multicast address',
  broadcast: 'a broadcast address',
};

/** These work only if the other members' addresses are of the same kind. */
const localRanges = { loopback: 'a loopback address', linkLocal: 'a link-local address' };

/** Returns why the other members cannot use this `host:port` to connect to a member. A firewall shows only later, in `Reachable`. */
export function findMemberAddressProblem(address: string, facts: AddressFacts): string | undefined {
  const { others, resolved, virtualAddress } = facts;
  const { host, port } = split(address);
  if (port < 1 || port > 65_535) return `the port of ${address} must be between 1 and 65535`;
  if (/^[\d.]+$/.test(host) && !ipaddr.IPv4.isValid(host)) return `${host} is not an IPv4 address`;
  const ips = listIps(address, resolved);
  const owner = others.find((other) => isSameEndpoint(address, other.address, resolved));
  if (owner !== undefined) return `${address} is the address of member ${owner.name}`;
  const kind =
    ips.map((ip) => describeUnusable(ip, facts)).find((found) => found !== undefined) ??
    describeLocal(ips, facts) ??
    (virtualAddress !== undefined && ips.some((ip) => includesIp(listIps(virtualAddress), ip))
      ? "the cluster's virtual address"
      : undefined);
  if (kind === undefined) return undefined;
  const verb = listIps(address).length === 0 ? 'resolves to' : 'is';
  return `other members cannot connect to ${address}, which ${verb} ${kind}; use the host's own address on their network`;
}

/** Returns why a host with this address could not connect to the members. An address change is exempt, because it is the remedy. */
export function findLoopbackClusterProblem(
  address: string,
  { others, resolved }: AddressFacts,
): string | undefined {
  const [first] = others;
  if (first === undefined || !isOutside(listIps(address, resolved), 'loopback')) return undefined;
  // Names are not resolved, because Debian maps a host's own name to 127.0.1.1.
  if (!others.every((other) => isInside(listIps(other.address), 'loopback'))) return undefined;
  return `member ${first.name} has the loopback address ${first.address}, to which another host cannot connect; change its spec.address first`;
}

function describeUnusable(ip: Ip, { subnets = [] }: AddressFacts): string | undefined {
  if (ip.kind() === 'ipv6' && ip.range() === 'linkLocal')
    return 'an IPv6 link-local address, which needs an interface name that differs on each host';
  const isBroadcastOf = (subnet: string): boolean =>
    ipaddr.IPv4.isValidCIDR(subnet) &&
    ipaddr.IPv4.parseCIDR(subnet)[1] < 31 &&
    includesIp([ipaddr.IPv4.broadcastAddressFromCIDR(subnet)], ip);
  return unusableRanges[subnets.some(isBroadcastOf) ? 'broadcast' : ip.range()];
}

function describeLocal(ips: readonly Ip[], { others, resolved }: AddressFacts): string | undefined {
  for (const [range, kind] of Object.entries(localRanges)) {
    if (!isInside(ips, range)) continue;
    const distant = others.find((other) => isOutside(listIps(other.address, resolved), range));
    if (distant !== undefined) return `${kind}, unlike that of member ${distant.name}`;
  }
  return undefined;
}

function isSameEndpoint(one: string, other: string, resolved: AddressFacts['resolved']): boolean {
  const first = split(one);
  const second = split(other);
  if (first.port !== second.port) return false;
  return (
    first.host === second.host ||
    listIps(one, resolved).some((ip) => includesIp(listIps(other, resolved), ip))
  );
}

/** Empty for a name that has not been resolved, which is neither inside nor outside any range. */
function listIps(address: string, resolved?: AddressFacts['resolved']): readonly Ip[] {
  const { host } = split(address);
  const found = [...(resolved ?? [])].find(([name]) => name.toLowerCase() === host)?.[1];
  const texts = /(^|\.)localhost$/.test(host) ? ['127.0.0.1'] : (found ?? [host]);
  return texts.filter((text) => ipaddr.isValid(text)).map((text) => ipaddr.process(text));
}

function isInside(ips: readonly Ip[], range: string): boolean {
  return ips.length > 0 && !isOutside(ips, range);
}

function isOutside(ips: readonly Ip[], range: string): boolean {
  return ips.some((ip) => ip.range() !== range);
}

function includesIp(ips: readonly Ip[], wanted: Ip): boolean {
  return ips.some((ip) => ip.toNormalizedString() === wanted.toNormalizedString());
}

function split(address: string): { readonly host: string; readonly port: number } {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return { host: host.toLowerCase(), port: Number(port) };
}
