import { hostOfCidr } from '../../../base/net/subnets.ts';
import type { NetworkSpec, SubnetSpec, TunnelSpec } from '../driver.ts';
import { bridgeGroup, digestChainPrefix, replaceTable } from '../../drift/nft-table.ts';
import { wireGuardPrefix } from '../../shared/network-names.ts';

export function firewallTable(networkInterface: string): string {
  return `muster.${networkInterface}`;
}

/** One table per network, replaced as a whole. */
export function buildFirewall(spec: NetworkSpec, digest: string): string {
  const name = `"${spec.interface}"`;
  const tunnel = guardTunnel(spec.tunnel);
  return replaceTable(`inet ${firewallTable(spec.interface)}`, {
    [digestChainPrefix + digest]: [],
    input: [
      'type filter hook input priority filter; policy accept;',
      ...tunnel.input,
      ...dropUnknownSenders(spec),
      `iifname ${name} udp dport { 53, 67, 547 } accept`,
      `iifname ${name} tcp dport 53 accept`,
      // dnsmasq would otherwise answer any client that can reach its address.
      ...listSubnets(spec).map(
        ([family, subnet]) =>
          `iifname != "lo" ${family} daddr ${setOf(ownAddresses(subnet))} meta l4proto { tcp, udp } th dport 53 drop`,
      ),
    ],
    forward: [
      'type filter hook forward priority filter; policy accept;',
      ...tunnel.forward,
      ...forwardRules(spec),
    ],
    ...(tunnel.output.length > 0 && {
      output: ['type filter hook output priority filter; policy accept;', ...tunnel.output],
    }),
    postrouting: ['type nat hook postrouting priority srcnat; policy accept;', ...natRules(spec)],
  });
}

function forwardRules(spec: NetworkSpec): readonly string[] {
  const name = `"${spec.interface}"`;
  const bothWays = (other: (side: 'iif' | 'oif') => string): readonly string[] => [
    `iifname ${name} ${other('oif')}`,
    `oifname ${name} ${other('iif')}`,
  ];
  const unrouted = listSubnets(spec).filter(([, subnet]) => subnet.isUnrouted === true);
  return [
    // If br_netfilter is loaded, traffic within the bridge also passes this hook.
    `iifname ${name} oifname ${name} accept`,
    ...dropUnknownSenders(spec),
    ...bothWays((side) => `${side}name ${setOf(directInterfaces(spec))} accept`),
    // Accepts forwards and proxies. Using conntrack also makes the kernel reassemble fragments before any rule sees them.
    ...bothWays(() => 'ct status dnat accept'),
    ...(spec.isPrivate === true ? bothWays((side) => `${side}group ${bridgeGroup} reject`) : []),
    ...unrouted.flatMap(([family]) => bothWays(() => `meta protocol ${family} reject`)),
    ...bothWays(() => 'accept'),
  ];
}

/** In an address family without a subnet, NICs may use any source address, so that traffic must stay on the link. */
function dropUnknownSenders({ interface: name, ipv4, ipv6 }: NetworkSpec): readonly string[] {
  return [
    ...(ipv4 === undefined ? [`iifname "${name}" meta protocol ip drop`] : []),
    ...(ipv6 === undefined ? [`iifname "${name}" ip6 saddr != { ::, fe80::/10 } drop`] : []),
  ];
}

function natRules(spec: NetworkSpec): readonly string[] {
  return listSubnets(spec).flatMap(([family, { address, hasNat, natAddress }]) => {
    const leaves = `oifname != ${setOf(directInterfaces(spec))} ${family} saddr ${address} ${family} daddr != ${address}`;
    return hasNat
      ? [`${leaves} ${natAddress === undefined ? 'masquerade' : `snat ${family} to ${natAddress}`}`]
      : [];
  });
}

/**
 * Any sender of tunnel packets to a member can inject frames into the network. Without these rules, an instance
 * on any network could, because after NAT its packets have its member's address.
 */
function guardTunnel(
  tunnel: TunnelSpec | undefined,
): Readonly<Record<'forward' | 'input' | 'output', readonly string[]>> {
  if (tunnel === undefined) return { input: [], forward: [], output: [] };
  const { id, local, port, protocol, remotes } = tunnel;
  const family = local.includes(':') ? 'ip6' : 'ip';
  const packets = protocol === 'gre' ? 'meta l4proto gre' : `udp dport ${port} @th,96,24 ${id}`;
  const dropTo = (members: readonly string[]): readonly string[] =>
    members.length === 0
      ? []
      : [`${packets} ${members[0]?.includes(':') === true ? 'ip6' : 'ip'} daddr ${setOf(members)} drop`];
  if (tunnel.outerRemotes !== undefined) {
    const device = `"${wireGuardPrefix}*"`;
    // Other GRE tunnels of the host are told apart by their addresses.
    const only = (side: string): string => (protocol === 'gre' ? `ip ${side} ${local} ` : '');
    return {
      input: [`iifname != ${device} ${only('daddr')}${packets} drop`],
      // A member whose musterd is stopped may still accept clear text.
      forward: dropTo(tunnel.outerRemotes),
      output: [`oifname != ${device} ${only('saddr')}${packets} drop`],
    };
  }
  const fromInstances = `iifgroup ${bridgeGroup} ${packets} ${family} daddr ${local} drop`;
  const fromMembers =
    remotes.length === 0
      ? []
      : [`${packets} ${family} saddr ${setOf(remotes)} ${family} daddr ${local} accept`];
  return {
    // The kernel itself restricts each GRE tunnel to its two endpoints.
    input: [fromInstances, ...(protocol === 'gre' ? [] : [...fromMembers, `${packets} drop`])],
    forward: dropTo(remotes),
    output: [],
  };
}

function listSubnets({ ipv4, ipv6 }: NetworkSpec): readonly (readonly ['ip' | 'ip6', SubnetSpec])[] {
  return [...(ipv4 ? [['ip', ipv4] as const] : []), ...(ipv6 ? [['ip6', ipv6] as const] : [])];
}

function ownAddresses({ address, nodeAddress }: SubnetSpec): readonly string[] {
  return [hostOfCidr(address), ...(nodeAddress === undefined ? [] : [nodeAddress])];
}

function directInterfaces({ interface: own, peers = [] }: NetworkSpec): readonly string[] {
  return [own, ...peers].map((name) => `"${name}"`);
}

function setOf(items: readonly string[]): string {
  return `{ ${items.join(', ')} }`;
}
