import { sha256Hex } from '../../base/sha256-hex.ts';
import type { NetworkHost, RenderedText } from './driver.ts';
import { digestChainPrefix, dropTable, toHex } from '../drift/nft-table.ts';

export interface PortAddresses {
  readonly hwaddr: string;
  readonly linkLocal: string;
  /** `any` if the network has no managed subnet, so that address ownership is unknown. */
  readonly ipv4: readonly string[] | 'any';
  readonly ipv6: readonly string[] | 'any';
  /** The NIC may send from these subnets, but not claim their addresses on the link. */
  readonly routes?: readonly string[];
}

const tablePrefix = 'muster.';

export function portTable(id: string): string {
  return `${tablePrefix}${id}`;
}

export type PortRates = Pick<NetworkHost, 'egressRate' | 'ingressRate' | 'priority'>;

/** Returns the rules for an unfiltered NIC: only rate limits and priority. Any earlier filter rules are removed. */
export function buildUnfilteredPortRules(id: string, rates: PortRates = {}): RenderedText {
  if ((rates.egressRate ?? rates.ingressRate ?? rates.priority) === undefined)
    return { text: removePortRules(id), digest: '' };
  return sign((digest) => render(id, [], 'accept', rates, digest));
}

export function buildBlockedPort(id: string): RenderedText {
  return sign((digest) => render(id, [], 'drop', {}, digest));
}

export function removePortRules(id: string): string {
  return dropTable(`netdev ${portTable(id)}`);
}

/**
 * Returns the anti-spoofing rules: an instance may send only from its own addresses, and nothing that only a
 * gateway sends. The rules hook the interface itself, before the bridge learns from a frame. The default is to
 * drop, which includes VLAN-tagged frames, whose payload other rules would not inspect.
 */
export function buildPortRules(id: string, addresses: PortAddresses, rates: PortRates = {}): RenderedText {
  return sign((digest) => render(id, addressLines(addresses), 'drop', rates, digest));
}

function sign(build: (digest: string) => string): RenderedText {
  const digest = sha256Hex(build('')).slice(0, 16);
  return { text: build(digest), digest };
}

function addressLines(addresses: PortAddresses): readonly string[] {
  const { hwaddr, routes = [] } = addresses;
  return [
    `ether saddr != ${hwaddr} drop`,
    'ether type != { arp, ip, ip6 } drop',
    // DHCP server replies go to these ports, regardless of their source port.
    'udp dport { 68, 546 } drop',
    'icmpv6 type { nd-router-advert, nd-redirect } drop',
    ...ipv4Lines(addresses),
    ...routes.flatMap(routeLines),
    ...ipv6Lines(addresses),
  ];
}

function routeLines(subnet: string): readonly string[] {
  if (!subnet.includes(':')) return [`ip saddr ${subnet} accept`];
  return [`ip6 saddr ${subnet} icmpv6 type nd-neighbor-advert drop`, `ip6 saddr ${subnet} accept`];
}

// Bursts must be allowed to exceed the rate, or TCP never gets near it.
const burstSeconds = 0.1;
const leastBurstBytes = 65_536;
// 100 Gbit/s. The kernel refuses a rate that is not much higher.
const mostBytesPerSecond = 12.5e9;

export function buildRateLimitRules(wanted: number | undefined): readonly string[] {
  if (wanted === undefined) return [];
  const rate = Math.min(wanted, mostBytesPerSecond);
  const burst = Math.max(leastBurstBytes, Math.round(rate * burstSeconds));
  return [`limit rate over ${Math.round(rate)} bytes/second burst ${burst} bytes drop`];
}

function render(
  id: string,
  lines: readonly string[],
  otherwise: 'accept' | 'drop',
  { egressRate, ingressRate, priority }: PortRates,
  digest: string,
): string {
  const indent = (all: readonly string[]): string => all.map((line) => `    ${line}\n`).join('');
  const marking = priority === undefined ? [] : [`meta priority set "0:${priority.toString(16)}"`];
  const toInstance =
    ingressRate === undefined
      ? ''
      : `  chain output {
    type filter hook egress device "${id}" priority filter; policy accept;
${indent(buildRateLimitRules(ingressRate))}  }
`;
  return `${removePortRules(id)}table netdev ${portTable(id)} {
  chain ${digestChainPrefix}${digest} {
  }
  chain input {
    type filter hook ingress device "${id}" priority filter; policy ${otherwise};
${indent([...buildRateLimitRules(egressRate), ...marking, ...lines])}  }
${toInstance}}
`;
}

// The raw offsets in a DHCP request of its hardware type (Ethernet) and of the client's hardware address.
const requestKind = '@th,64,24 0x010106';
const requester = '@th,288,48';

function ipv4Lines({ hwaddr, ipv4 }: PortAddresses): readonly string[] {
  const arp = `ether type arp arp saddr ether ${hwaddr}`;
  // With a forged client address, an instance could exhaust the pool or release another's lease. Valid requests
  // are accepted and the rest dropped, because a drop rule would miss a forged field in a later fragment.
  const asks = `udp dport 67 ${requestKind} ${requester} 0x${hwaddr.replaceAll(':', '')} accept`;
  const refused = 'udp dport 67 drop';
  if (ipv4 === 'any') return [`${arp} accept`, `ether type ip ${asks}`, refused, 'ether type ip accept'];
  // A host without an address sends DHCP requests and ARP probes from 0.0.0.0.
  const own = ['0.0.0.0', ...ipv4].join(', ');
  return [
    `${arp} arp saddr ip { ${own} } accept`,
    `ip saddr { ${own} } ${asks}`,
    refused,
    ...(ipv4.length === 0 ? [] : [`ip saddr { ${ipv4.join(', ')} } accept`]),
  ];
}

// The offset of the target address in neighbor discovery, after the type, the checksum and the reserved bytes.
const target = '@th,64,128';

function ipv6Lines({ linkLocal, ipv6 }: PortAddresses): readonly string[] {
  if (ipv6 === 'any') {
    const isOthers = `@th,64,10 0x3fa ${target} != ${toHex(linkLocal)} drop`;
    return [
      `ip6 saddr fe80::/10 ip6 saddr != ${linkLocal} drop`,
      `icmpv6 type nd-neighbor-advert ${isOthers}`,
      `ip6 saddr :: icmpv6 type nd-neighbor-solicit ${isOthers}`,
      'ether type ip6 accept',
    ];
  }
  const own = [linkLocal, ...ipv6];
  return [
    ...own.map(
      (address) => `ip6 saddr :: icmpv6 type nd-neighbor-solicit ${target} ${toHex(address)} accept`,
    ),
    'ip6 saddr :: icmpv6 type { mld-listener-report, mld2-listener-report } accept',
    `ip6 saddr != { ${own.join(', ')} } drop`,
    ...own.map((address) => `icmpv6 type nd-neighbor-advert ${target} ${toHex(address)} accept`),
    'icmpv6 type nd-neighbor-advert drop',
    'ether type ip6 accept',
  ];
}

interface NftList {
  readonly nftables?: readonly { readonly chain?: { readonly table?: string; readonly name?: string } }[];
}

/** Parses `nft -j list chains netdev`, and returns the digest of each port's rules. */
export function parsePortDigests(text: string): ReadonlyMap<string, string> {
  if (text.trim() === '') return new Map();
  const { nftables = [] } = JSON.parse(text) as NftList; // the format is defined by nftables
  return new Map(
    nftables.flatMap(({ chain: { table = '', name = '' } = {} }) =>
      table.startsWith(tablePrefix) && name.startsWith(digestChainPrefix)
        ? [[table.slice(tablePrefix.length), name.slice(digestChainPrefix.length)] as const]
        : [],
    ),
  );
}
