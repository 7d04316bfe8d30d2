import { hostOfCidr } from '../../../base/net/subnets.ts';
import type { NetworkSpec } from '../driver.ts';
import { digestChainPrefix, replaceTable, toHex } from '../../drift/nft-table.ts';
import { tunnelPrefix } from './tunnels.ts';

export function trunkTable(networkInterface: string): string {
  return `muster-trunk.${networkInterface}`;
}

/**
 * Every member is the gateway and DHCP server of its own instances, under one shared address. So on the ports
 * that lead to other members, the host neither receives nor sends in those roles. The bridge still forwards such
 * frames, and learns from them where an instance has moved.
 */
export function buildTrunkRules(spec: NetworkSpec, digest: string): string {
  const trunks = spec.tunnel === undefined ? spec.externalInterfaces : [`${tunnelPrefix(spec)}*`];
  const ipv4 = spec.ipv4 && hostOfCidr(spec.ipv4.address);
  const ipv6 = spec.ipv6 && hostOfCidr(spec.ipv6.address);
  const heard = [
    ipv4 && `arp daddr ip ${ipv4}`,
    ipv4 && 'udp dport 67',
    ipv6 && `icmpv6 type nd-neighbor-solicit @th,64,128 ${toHex(ipv6)}`,
    ipv6 && 'icmpv6 type nd-router-solicit',
    ipv6 && 'udp dport 547',
  ];
  const said = [
    ipv4 && `arp saddr ip ${ipv4}`,
    ipv6 && `ip6 saddr ${ipv6}`,
    ipv6 && 'icmpv6 type nd-router-advert',
  ];
  const drop = (side: string, matches: readonly (string | undefined)[]): readonly string[] =>
    trunks.flatMap((trunk) =>
      matches.flatMap((match) => (match ? [`${side} "${trunk}" ${match} drop`] : [])),
    );
  // In a full mesh, each member receives directly from every other, so frames are not relayed between tunnels.
  const looped = spec.tunnel?.protocol === 'gre' ? trunks.map((trunk) => `oifname "${trunk}"`) : [];
  return replaceTable(`bridge ${trunkTable(spec.interface)}`, {
    [digestChainPrefix + digest]: [],
    input: ['type filter hook input priority filter; policy accept;', ...drop('iifname', heard)],
    output: ['type filter hook output priority filter; policy accept;', ...drop('oifname', said)],
    forward: ['type filter hook forward priority filter; policy accept;', ...drop('iifname', looped)],
  });
}
