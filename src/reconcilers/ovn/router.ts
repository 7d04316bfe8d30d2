import { networkSettings } from '../../api/defaults.ts';
import type { Network } from '../../api/generated/network.ts';
import { ovnRowNamePrefix, physicalNetworkName } from '../../api/network/ovn.ts';
import { canonicalSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import {
  gatewaysOf,
  nameserversOf,
  subnetsOf,
  type LogicalNetwork,
  type Segment,
} from './logical-network.ts';
import {
  families,
  familyOf,
  matchAnySubnet,
  buildOvsdbMap,
  omitAbsentValues,
  row,
  type Row,
} from './rows.ts';
import { routerHwaddr, type UplinkRoute } from './uplinks.ts';

interface RouterParts {
  readonly ports?: readonly Row[];
  readonly routes?: readonly Row[];
  readonly policies?: readonly Row[];
  readonly nat?: readonly Row[];
  readonly switches?: readonly Row[];
}

/** The router, and the switch that leads to its uplink. */
export function renderRouter(logical: LogicalNetwork, balancers: readonly Row[]): readonly Row[] {
  const { network, way, peers } = logical;
  const parts = [
    renderInside(logical),
    ...omitAbsentValues(way && renderOutside(logical, way)),
    ...peers.map((peer) => renderPeering(network, peer)),
  ];
  const all = (part: keyof RouterParts): readonly Row[] => parts.flatMap((one) => one[part] ?? []);
  const router = row('Logical_Router', 'router', {
    name: ovnRowNamePrefix(network.metadata),
    ports: all('ports'),
    static_routes: all('routes'),
    policies: all('policies'),
    nat: all('nat'),
    load_balancer: balancers,
    options: buildOvsdbMap({
      // Without these two options, each router on an uplink has flows for every other router on it.
      always_learn_from_arp_request: 'false',
      dynamic_neigh_routers: 'true',
      // The maximum age of a learned MAC address, in seconds. OVN would otherwise keep the address of the uplink's
      // router even after that router is replaced.
      mac_binding_age_threshold: 60,
    }),
  });
  return [router, ...all('switches')];
}

/** The port of a switch that leads to a port of the router. */
export function renderRouterLink(network: Network, side: 'inside' | 'outside'): Row {
  return row('Logical_Switch_Port', side, {
    name: `${portNameOf(network, side)}-link`,
    type: 'router',
    addresses: 'router',
    // `nat-addresses` makes a gateway chassis that takes over announce the router's addresses.
    options: buildOvsdbMap({
      'router-port': portNameOf(network, side),
      'nat-addresses': side === 'outside' ? 'router' : undefined,
    }),
  });
}

function renderInside(logical: LogicalNetwork): RouterParts {
  const { network, ports } = logical;
  const { bridge, ipv6 } = networkSettings(network);
  const advertisements = {
    address_mode: ipv6.dhcpStateful ? 'dhcpv6_stateful' : 'dhcpv6_stateless',
    send_periodic: 'true',
    min_interval: 30,
    max_interval: 60,
    mtu: bridge.mtu,
    rdnss: nameserversOf(logical).find((one) => familyOf(one) === 'ip6'),
  };
  const port = row('Logical_Router_Port', 'inside', {
    name: portNameOf(network, 'inside'),
    mac: routerHwaddr(network),
    networks: gatewaysOf(network),
    ipv6_ra_configs: buildOvsdbMap(
      network.status?.ipv6Address !== undefined && ipv6.dhcp ? advertisements : {},
    ),
  });
  const routes = ports.flatMap((nic) =>
    nic.routes.flatMap((subnet) => renderRoute(subnet, nic.addresses, portNameOf(network, 'inside'))),
  );
  return { ports: [port], routes };
}

function renderOutside(logical: LogicalNetwork, { uplink, vlan, legs, gateways }: UplinkRoute): RouterParts {
  const { network } = logical;
  const settings = networkSettings(network);
  const name = portNameOf(network, 'outside');
  // Without gateways, list a dummy chassis: given an empty group, some OVN releases bind the port to all chassis.
  const chassis = (gateways.length > 0 ? gateways.map((one) => one.chassis) : ['nowhere']).map((one, index) =>
    row('HA_Chassis', one, { chassis_name: one, priority: 100 - index }),
  );
  const port = row('Logical_Router_Port', 'outside', {
    name,
    mac: routerHwaddr(network),
    networks: legs.map(({ own }) => own),
    options: buildOvsdbMap({ gateway_mtu: settings.bridge.mtu }),
    ha_chassis_group: row('HA_Chassis_Group', 'gateways', {
      name: ovnRowNamePrefix(network.metadata),
      ha_chassis: chassis,
    }),
  });
  const wire = row('Logical_Switch_Port', 'uplink', {
    name: portNameOf(network, 'uplink'),
    type: 'localnet',
    addresses: 'unknown',
    tag_request: omitAbsentValues(vlan),
    ...(vlan === undefined ? { tag: [] } : {}),
    options: buildOvsdbMap({ network_name: physicalNetworkName(uplink) }),
  });
  const sides = legs.flatMap(({ own, next }) => {
    const subnet = gatewaysOf(network).find((one) => familyOf(one) === familyOf(own));
    const { routing, nat, natAddress } = familyOf(own) === 'ip4' ? settings.ipv4 : settings.ipv6;
    if (subnet === undefined) return [];
    // NAT is the default for fc00::/7, which is not routable outside.
    return [
      {
        subnet: canonicalSubnet(subnet),
        next,
        routing,
        source: (nat ?? /^f[cd]/i.test(subnet)) && (natAddress ?? hostOfCidr(own)),
      },
    ];
  });
  return {
    ports: [port],
    routes: sides.flatMap(({ next }) =>
      renderRoute(familyOf(next) === 'ip4' ? '0.0.0.0/0' : '::/0', [hostOfCidr(next)], name),
    ),
    nat: sides.flatMap(({ subnet, source }) =>
      source === false ? [] : row('NAT', subnet, { type: 'snat', logical_ip: subnet, external_ip: source }),
    ),
    policies: renderBorder(
      logical,
      legs,
      sides.flatMap(({ routing, subnet }) => (routing ? [] : familyOf(subnet))),
    ),
    switches: [
      row('Logical_Switch', 'outside', { name, ports: [renderRouterLink(network, 'outside'), wire] }),
    ],
  };
}

/** Drops uplink traffic with a spoofed internal source, and traffic with other cluster networks if either side is private. */
function renderBorder(
  logical: LogicalNetwork,
  legs: UplinkRoute['legs'],
  closed: readonly string[],
): readonly Row[] {
  const outside = `"${portNameOf(logical.network, 'outside')}"`;
  const isIncoming = `inport == ${outside}`;
  const insiders = [logical, ...logical.peers].flatMap(subnetsOf);
  const neighbours = legs.map(({ own }) => canonicalSubnet(own));
  const barred = (side: string): string =>
    families.map((family) => `${family}.${side} == $${logical.barredSet}_${family}`).join(' || ');
  const isClosed = closed.length === 0 ? undefined : `(${closed.join(' || ')})`;
  const nextHops = legs.map(({ next }) => hostOfCidr(next));
  // The first match decides. The next hop stays reachable even if routing is off, because it serves DNS.
  const rules = [
    ['drop', isIncoming, matchAnySubnet('src', insiders)],
    ['allow', isIncoming, matchAnySubnet('src', nextHops)],
    ['drop', isIncoming, isClosed],
    ['allow', isIncoming, matchAnySubnet('src', neighbours)],
    ['drop', isIncoming, `(${barred('src')})`],
    ['allow', 'ip', matchAnySubnet('dst', [...insiders, ...nextHops])],
    ['drop', 'ip', isClosed],
    ['allow', 'ip', matchAnySubnet('dst', neighbours)],
    ['drop', 'ip', `(${barred('dst')})`],
  ] as const;
  return rules.flatMap(([action, where, what], index) =>
    what === undefined
      ? []
      : row('Logical_Router_Policy', `${index}`, {
          action,
          priority: 100 - index,
          match: `${where} && ${what}`,
        }),
  );
}

/** Connects the routers directly, so that peered traffic is not translated and passes no gateway. */
function renderPeering(network: Network, peer: Segment): RouterParts {
  const other = ovnRowNamePrefix(peer.network.metadata);
  const name = portNameOf(network, other);
  const port = row('Logical_Router_Port', other, {
    name,
    mac: routerHwaddr(network),
    networks: gatewaysOf(network).map((one) => `${hostOfCidr(one)}/${familyOf(one) === 'ip4' ? 32 : 128}`),
    peer: portNameOf(peer.network, ovnRowNamePrefix(network.metadata)),
  });
  const shared = gatewaysOf(peer.network)
    .map(hostOfCidr)
    .filter((one) => gatewaysOf(network).some((own) => familyOf(own) === familyOf(one)));
  return { ports: [port], routes: subnetsOf(peer).flatMap((subnet) => renderRoute(subnet, shared, name)) };
}

/** Returns no route if there is no next hop of the subnet's family. */
function renderRoute(subnet: string, nextHops: readonly string[], port: string): readonly Row[] {
  const nexthop = nextHops.find((one) => familyOf(one) === familyOf(subnet));
  if (nexthop === undefined) return [];
  return [
    row('Logical_Router_Static_Route', `${subnet} ${port}`, {
      ip_prefix: subnet,
      nexthop,
      output_port: port,
    }),
  ];
}

function portNameOf({ metadata }: Network, side: string): string {
  return `${ovnRowNamePrefix(metadata)}-${side}`;
}
