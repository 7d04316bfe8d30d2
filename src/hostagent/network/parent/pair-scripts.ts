import { bridgeGroup } from '../../drift/nft-table.ts';
import { routeProtocols } from '../route-protocols.ts';
import {
  buildScriptPrologue,
  inheritMtu,
  requireParent,
  buildHostIsolationLines,
  buildLowerInterfaceLines,
  type ScriptLines,
  type NicScriptContext,
} from './script-parts.ts';
import { linkLocalAddress } from '../../../base/net/eui64.ts';

const protocol = routeProtocols.routedNic;
export const routedGateways = { ipv4: '169.254.0.1', ipv6: 'fe80::1' } as const;
const answerSeconds = 0.3;
const flushRoutes = `ip route flush dev "$id" proto ${protocol}; ip -6 route flush dev "$id" proto ${protocol}`;
const raiseHostEnd: ScriptLines = [
  '[ ! -d "/proc/sys/net/ipv6/conf/$id" ] || echo 0 >"/proc/sys/net/ipv6/conf/$id/accept_ra"',
  // Private networks reject traffic from this group.
  `ip link set dev "$id" group ${bridgeGroup} up`,
];

/** A bridge adopts the lowest MAC address and MTU of its ports, so this port is set up to change neither. */
export function buildBridgedNicScript(wiring: NicScriptContext): ScriptLines {
  const { vlan, taggedVlans = [], isIsolated } = wiring.nic;
  const hasVlans = vlan !== undefined || taggedVlans.length > 0;
  return [
    ...buildScriptPrologue(wiring, []),
    ...requireParent,
    ...(hasVlans
      ? [
          `ip -o -d link show dev "$parent" | grep -q ' vlan_filtering 1 ' || refuse "the bridge $parent does not keep VLANs apart; turn it on with: ip link set $parent type bridge vlan_filtering 1"`,
        ]
      : []),
    ...inheritMtu(wiring),
    `ip link set dev "$id" down address fe:ff:${wiring.host.hwaddr.slice(6)} mtu "$mtu"`,
    ...buildHostIsolationLines('$id'),
    'ip link set dev "$id" master "$parent"',
    ...(isIsolated === true ? ['ip link set dev "$id" type bridge_slave isolated on'] : []),
    ...(vlan === undefined ? [] : ['bridge vlan delete dev "$id" vid 1-4094 2>/dev/null || true']),
    ...taggedVlans.map((id) => `bridge vlan add dev "$id" vid ${id}`),
    ...(vlan === undefined ? [] : [`bridge vlan add dev "$id" vid ${vlan} pvid untagged`]),
    'ip link set dev "$id" up',
  ];
}

/** Returns the names of the macvlan of a NIC with a host-side interface, and of the table that joins the two. */
export function macvlanRelayNamesOf(id: string): { readonly link: string; readonly table: string } {
  const link = `mm${id.slice(2)}`;
  return { link, table: `muster.${link}` };
}

export function buildRelayTable(id: string): string {
  const { link, table } = macvlanRelayNamesOf(id);
  const pass = (chain: string, from: string, to: string): string =>
    `chain ${chain} { type filter hook ingress device "${from}" priority 1000; policy drop; fwd to "${to}"; };`;
  return `table netdev ${table} { ${pass('sent', id, link)} ${pass('received', link, id)} }`;
}

/** The macvlan stays on the host, where the instance cannot change it, and receives only frames that pass the port's rules. */
export function buildMacvlanNicScript(wiring: NicScriptContext): ScriptLines {
  const { id, hwaddr } = wiring.host;
  const { link, table } = macvlanRelayNamesOf(id);
  const lower = buildLowerInterfaceLines(wiring);
  return [
    ...buildScriptPrologue(wiring, [
      // The interface goes first, because its table is restored for as long as it exists.
      `ip link delete dev ${link} 2>/dev/null || true`,
      `nft 'table netdev ${table}; delete table netdev ${table}'`,
      ...lower.undo,
    ]),
    ...requireParent,
    'note',
    ...lower.up,
    ...inheritMtu(wiring),
    `ip link add link "$lower" name ${link} address ${hwaddr} type macvlan mode bridge`,
    ...buildHostIsolationLines(link),
    ...(wiring.nic.mtu === undefined ? ['ip link set dev "$id" mtu "$mtu"'] : []),
    ...buildHostIsolationLines('$id'),
    `nft '${buildRelayTable(id)}'`,
    `ip link set dev ${link} allmulticast on up || refuse "another interface on $parent has the address ${hwaddr}"`,
    'ip link set dev "$id" up',
  ];
}

/** The member is the NIC's gateway, and proxies ARP and NDP for it on the parent. The routes disappear with the interface. */
export function buildRoutedNicScript(wiring: NicScriptContext): ScriptLines {
  const { host, parent } = wiring;
  const own = [host.ipv4Address, host.ipv6Address].filter((address) => address !== undefined);
  const proxied = parent === '' ? [] : own;
  return [
    ...buildScriptPrologue(
      wiring,
      proxied.map((address) => `ip neigh delete proxy ${address} dev "$parent" 2>/dev/null || true`),
    ),
    ...(parent === '' ? [] : requireParent),
    flushRoutes,
    ...own.flatMap((address) => [
      `[ -z "$(ip -o addr show to ${address})" ] || refuse "${address} is an address of the member"`,
      `[ -z "$(ip ${familyOf(address)} route show exact ${address})" ] || refuse "this member has a route to ${address} already"`,
    ]),
    ...probe(proxied),
    'note',
    ...raiseHostEnd,
    ...own.flatMap((address) => route(address, host.routes ?? [])),
    ...proxied.flatMap((address) => [
      ...(address.includes(':') ? ['echo 1 >"/proc/sys/net/ipv6/conf/$parent/proxy_ndp"'] : []),
      `ip neigh replace proxy ${address} dev "$parent"`,
    ]),
  ];
}

/** Neither end gets an address. The member only routes the NIC's subnets to the link. */
export function buildPointToPointNicScript(wiring: NicScriptContext): ScriptLines {
  return [
    ...buildScriptPrologue(wiring, []),
    flushRoutes,
    'note',
    ...raiseHostEnd,
    ...(wiring.host.routes ?? []).flatMap((subnet) => [
      requireUnrouted(subnet),
      `ip route add ${subnet}${subnet.includes(':') ? ` via ${linkLocalAddress(wiring.host.hwaddr)}` : ''} dev "$id" proto ${protocol}`,
    ]),
  ];
}

function requireUnrouted(subnet: string): string {
  return `[ -z "$(ip ${familyOf(subnet)} route show root ${subnet} | grep -v " dev $id ")" ] || refuse "this member has a route into ${subnet} already"`;
}

/** Detects duplicate addresses, by making the kernel resolve each one as it would before a first packet. */
function probe(addresses: ScriptLines): ScriptLines {
  if (addresses.length === 0) return [];
  return [
    ...addresses.flatMap((address) => [
      `ip neigh delete ${address} dev "$parent" 2>/dev/null || true`,
      `ip neigh replace ${address} dev "$parent" nud none use`,
    ]),
    `sleep ${answerSeconds}`,
    ...addresses.flatMap((address) => [
      `answer=$(ip neigh show to ${address} dev "$parent")`,
      `case $answer in *lladdr*) refuse "another host on $parent has this address: $answer" ;; esac`,
    ]),
  ];
}

function route(address: string, routes: ScriptLines): ScriptLines {
  const family = familyOf(address);
  const [gateway, bits, flag] =
    family === '-6' ? [routedGateways.ipv6, 128, ' nodad'] : [routedGateways.ipv4, 32, ''];
  const way = `dev "$id" proto ${protocol}`;
  return [
    `ip addr replace ${gateway}/${family === '-6' ? 64 : 32} dev "$id" scope link${flag}`,
    `ip route add ${address}/${bits} ${way}`,
    ...routes
      .filter((subnet) => familyOf(subnet) === family)
      .flatMap((subnet) => [requireUnrouted(subnet), `ip route add ${subnet} via ${address} ${way} onlink`]),
    'if [ -n "$pid" ]; then',
    `  inside ip addr replace ${address}/${bits} dev "$name"${flag}`,
    // Another NIC may already provide the default route.
    `  [ -n "$(inside ip ${family} route show default)" ] || inside ip ${family} route add default via ${gateway} dev "$name" onlink`,
    'fi',
  ];
}

function familyOf(address: string): '-4' | '-6' {
  return address.includes(':') ? '-6' : '-4';
}
