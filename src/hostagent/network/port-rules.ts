import { sha256Hex } from '../../base/sha256-hex.ts';
import type { NetworkHost, RenderedText } from './driver.ts';
import { digestChainPrefix, dropTable, toHex } from './nft-table.ts';

export interface PortAddresses {
  readonly hwaddr: string;
  readonly linkLocal: string;
  /** `any` if the network has no managed subnet, so that address ownership is unknown. */
  readonly ipv4: readonly string[] | 'any';
  readonly ipv6: readonly string[] | 'any';
  /** It may send from these subnets, but not claim their addresses on the link. */
  readonly routes?: readonly string[];
}

const tablePrefix = 'muster.';

export function portTable(id: string): string {
  return `${tablePrefix}${id}`;
}

export type PortRates = Pick<NetworkHost, 'egressRate' | 'ingressRate' | 'priority'>;

/** For an instance that may send what it likes: no rules but for how much, also where there were some. */
export function buildOpenPort(id: string, rates: PortRates = {}): RenderedText {
  if ((rates.egressRate ?? rates.ingressRate ?? rates.priority) === undefined)
    return { text: removePortRules(id), digest: '' };
  return sign((digest) => render(id, [], 'accept', rates, digest));
}

export function buildBarredPort(id: string): RenderedText {
  return sign((digest) => render(id, [], 'drop', {}, digest));
}

export function removePortRules(id: string): string {
  return dropTable(`netdev ${portTable(id)}`);
}

/**
 * What an instance may send: frames with its own addresses, and nothing that only a gateway says. The rules hang on
 * the very interface, before the bridge learns anything from a frame; what no rule names does not pass, and
 * neither do frames with a VLAN tag, behind which other rules would not see.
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
    // Answers of a DHCP server go to these ports, wherever they come from.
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

// What comes at once may be more, or TCP never gets near the rate.
const burstSeconds = 0.1;
const leastBurstBytes = 65_536;

export function limitLines(rate: number | undefined): readonly string[] {
  if (rate === undefined) return [];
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
${indent(limitLines(ingressRate))}  }
`;
  return `${removePortRules(id)}table netdev ${portTable(id)} {
  chain ${digestChainPrefix}${digest} {
  }
  chain input {
    type filter hook ingress device "${id}" priority filter; policy ${otherwise};
${indent([...limitLines(egressRate), ...marking, ...lines])}  }
${toInstance}}
`;
}

// Where a request for an address says that it comes from Ethernet, and from which hardware address.
const requestKind = '@th,64,24 0x010106';
const requester = '@th,288,48';

function ipv4Lines({ hwaddr, ipv4 }: PortAddresses): readonly string[] {
  const arp = `ether type arp arp saddr ether ${hwaddr}`;
  // In another's name it could have all addresses lent, or the other's withdrawn. Accepted and not refused by what it
  // says: it may say that in a later fragment.
  const asks = `udp dport 67 ${requestKind} ${requester} 0x${hwaddr.replaceAll(':', '')} accept`;
  const refused = 'udp dport 67 drop';
  if (ipv4 === 'any') return [`${arp} accept`, `ether type ip ${asks}`, refused, 'ether type ip accept'];
  // Without an address yet, a host asks for one, and whether anybody has the one it is about to take.
  const own = ['0.0.0.0', ...ipv4].join(', ');
  return [
    `${arp} arp saddr ip { ${own} } accept`,
    `ip saddr { ${own} } ${asks}`,
    refused,
    ...(ipv4.length === 0 ? [] : [`ip saddr { ${ipv4.join(', ')} } accept`]),
  ];
}

// Where neighbour discovery names the address that it is about: behind type, checksum and reserved bytes.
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

/** Reads `nft -j list chains netdev`: the digest of the rules that each port has. */
export function parsePortDigests(text: string): ReadonlyMap<string, string> {
  if (text.trim() === '') return new Map();
  const { nftables = [] } = JSON.parse(text) as NftList; // nftables' own form
  return new Map(
    nftables.flatMap(({ chain: { table = '', name = '' } = {} }) =>
      table.startsWith(tablePrefix) && name.startsWith(digestChainPrefix)
        ? [[table.slice(tablePrefix.length), name.slice(digestChainPrefix.length)] as const]
        : [],
    ),
  );
}
