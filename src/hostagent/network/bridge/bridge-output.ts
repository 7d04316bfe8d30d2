import type { Link } from '../../system/list-links.ts';
import { bridgeGroup, digestChainPrefix } from '../../drift/nft-table.ts';

export interface LinkSpec {
  readonly hwaddr: string;
  readonly mtu: number;
  /** The bridge's addresses, in CIDR notation. */
  readonly addresses: readonly string[];
  readonly ports: readonly string[];
}

export interface LinkObservation extends LinkSpec {
  /** The UID of the network that owns the interface. Absent if Muster does not manage it. */
  readonly ownerUid?: string;
  /** The link is up and in the device group of managed bridges. Bridges of an earlier release are not in that group. */
  readonly isUp: boolean;
}

const aliasPrefix = 'muster:';

export function linkAlias(networkUid: string): string {
  return `${aliasPrefix}${networkUid}`;
}

/** Parses the output of `ip -j -d addr show`. */
export function parseLinks(text: string): readonly Link[] {
  return JSON.parse(text) as readonly Link[]; // the format is defined by iproute2
}

/** A bridge without an alias but with the network's MAC address is the result of an interrupted creation. */
export function findBridge(
  links: readonly Link[],
  name: string,
  uid: string,
  hwaddr: string,
): LinkObservation | undefined {
  const link = links.find(({ ifname }) => ifname === name);
  if (link === undefined) return undefined;
  const ownerUid = findOwner(link, uid, hwaddr);
  return {
    ...(ownerUid === undefined ? {} : { ownerUid }),
    hwaddr: link.address ?? '',
    mtu: link.mtu,
    isUp: link.flags.includes('UP') && link.group === `${bridgeGroup}`,
    addresses: (link.addr_info ?? [])
      .filter(({ scope, dynamic }) => scope === 'global' && dynamic !== true)
      .map(({ local = '', prefixlen = 0 }) => `${local}/${prefixlen}`),
    ports: links.filter(({ master }) => master === name).map(({ ifname }) => ifname),
  };
}

function findOwner({ ifalias, address, linkinfo }: Link, uid: string, hwaddr: string): string | undefined {
  if (ifalias?.startsWith(aliasPrefix) === true) return ifalias.slice(aliasPrefix.length);
  const isCutOff = ifalias === undefined && address === hwaddr && linkinfo?.info_kind === 'bridge';
  return isCutOff ? uid : undefined;
}

interface NftList {
  readonly nftables?: readonly { readonly chain?: { readonly table?: string; readonly name?: string } }[];
}

/** Parses `nft -j list chains`, and returns the digest in the name of the table's marker chain. */
export function parseFirewallDigest(text: string, table: string): string | undefined {
  if (text.trim() === '') return undefined;
  const { nftables = [] } = JSON.parse(text) as NftList; // the format is defined by nftables
  const chains = nftables.flatMap(({ chain }) => (chain?.table === table ? [chain.name ?? ''] : []));
  if (chains.length === 0) return undefined;
  return chains.find((name) => name.startsWith(digestChainPrefix))?.slice(digestChainPrefix.length) ?? '';
}
