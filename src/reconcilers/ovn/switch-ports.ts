import { networkSettings } from '../../api/defaults.ts';
import { logicalPortName } from '../../api/network/ovn.ts';
import { deriveSlaacAddress, linkLocalAddress } from '../../base/net/eui64.ts';
import { canonicalSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import { reverseNameOf } from '../../base/net/reverse-name.ts';
import { nameserversOf, type LogicalNetwork, type LogicalPort, type Segment } from './logical-network.ts';
import { familyOf, buildOvsdbMap, omitAbsentValues, row, type Row } from './rows.ts';
import { routerHwaddr } from './uplinks.ts';

/** Returns the switch ports by NIC ID. */
export function renderPorts(logical: LogicalNetwork): ReadonlyMap<string, Row> {
  const rows = new Map<string, Row>();
  for (const [namespace, ports] of Map.groupBy(logical.ports, (port) => port.namespace)) {
    const dhcp = renderDhcp(logical, namespace);
    for (const port of ports) rows.set(port.id, renderPort(logical, port, dhcp));
  }
  return rows;
}

function renderPort({ network }: LogicalNetwork, port: LogicalPort, dhcp: Row['columns']): Row {
  const { id, hwaddr, addresses, routes, isUnfiltered, chassis } = port;
  const { dhcpStateful } = networkSettings(network).ipv6;
  // Without stateful DHCPv6, a NIC configures a SLAAC address in addition to any that is reserved for it.
  const own = [
    ...new Set([
      ...addresses,
      ...omitAbsentValues(!dhcpStateful && deriveSlaacAddress(network.status?.ipv6Address, hwaddr)),
    ]),
  ];
  // Port security with only a MAC address would let the NIC send from any IP address.
  const bound = own.length === 0 ? [linkLocalAddress(hwaddr)] : own;
  return row('Logical_Switch_Port', id, {
    name: logicalPortName(network.metadata, id),
    addresses: omitAbsentValues([hwaddr, ...own].join(' '), isUnfiltered && 'unknown'),
    port_security: omitAbsentValues(!isUnfiltered && [hwaddr, ...bound, ...routes].join(' ')),
    // No chassis is named `nowhere`. Without the option, any chassis could claim the port.
    options: buildOvsdbMap({ 'requested-chassis': chassis.join() || 'nowhere' }),
    ...dhcp,
  });
}

/** DHCP options are per namespace, because an instance's search domain is that of its namespace. */
function renderDhcp(logical: LogicalNetwork, namespace: string): Row['columns'] {
  const { network } = logical;
  const { bridge, ipv4, ipv6, dns } = networkSettings(network);
  const { ipv4Address, ipv6Address } = network.status ?? {};
  const domain = dns.mode === 'none' ? undefined : `${namespace}.${dns.domain}`;
  const search = omitAbsentValues(domain, ...dns.search);
  const quote = (text: string | undefined): string | undefined =>
    text === undefined || text === '' ? undefined : `"${text}"`;
  const servers = (family: string): string | undefined => {
    const found = nameserversOf(logical).filter((one) => familyOf(one) === family);
    return found.length === 0 ? undefined : `{${found.join(', ')}}`;
  };
  const build = (gateway: string, options: Parameters<typeof buildOvsdbMap>[0]): Row =>
    row('DHCP_Options', `${namespace} ${familyOf(gateway)}`, {
      cidr: canonicalSubnet(gateway),
      options: buildOvsdbMap(options),
    });
  const hwaddr = routerHwaddr(network);
  return {
    dhcpv4_options:
      ipv4Address === undefined || !ipv4.dhcp
        ? []
        : build(ipv4Address, {
            server_id: hostOfCidr(ipv4Address),
            server_mac: hwaddr,
            router: hostOfCidr(ipv4Address),
            lease_time: ipv4.dhcpExpirySeconds,
            mtu: bridge.mtu,
            dns_server: servers('ip4'),
            domain_name: quote(domain),
            domain_search_list: dns.search.length === 0 ? undefined : quote(search.join()),
          }),
    dhcpv6_options:
      ipv6Address === undefined || !ipv6.dhcp
        ? []
        : build(ipv6Address, {
            server_id: hwaddr,
            dns_server: servers('ip6'),
            domain_search: quote(search[0]),
            dhcpv6_stateless: ipv6.dhcpStateful ? undefined : 'true',
          }),
  };
}

/** Returns the DNS records of the network's instances and of its peers' instances. */
export function renderDnsRecords(logical: LogicalNetwork): readonly Row[] {
  const records = new Map<string, string>();
  for (const { network, ports } of [logical, ...logical.peers] satisfies Segment[]) {
    const { domain, mode } = networkSettings(network).dns;
    for (const { instance, dnsAliases = [], namespace, addresses } of mode === 'none' ? [] : ports) {
      const qualify = (name: string): string => `${name}.${namespace}.${domain}`;
      const told = logical.way === undefined ? withBothFamilies(addresses) : addresses;
      for (const name of told.length === 0 ? [] : new Set([instance, ...dnsAliases].map(qualify)))
        records.set(name, omitAbsentValues(records.get(name), ...told).join(' '));
      for (const address of addresses) records.set(reverseNameOf(address), qualify(instance));
    }
  }
  return records.size === 0 ? [] : [row('DNS', 'names', { records })];
}

/**
 * OVN forwards a query for which it has no address. On a network without an uplink that fails, and resolvers then discard the
 * answer that they did get. So the IPv4 address is also served in its IPv4-mapped IPv6 form.
 */
function withBothFamilies(addresses: readonly string[]): readonly string[] {
  const isEnough = addresses.some((one) => familyOf(one) === 'ip6');
  return isEnough ? addresses : addresses.flatMap((one) => [one, `::ffff:${one}`]);
}
