import type { Member } from '../../api/generated/member.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { addressesOfPort, arePeers } from '../../api/network/network.ts';
import { isOvn, ovnRowNamePrefix } from '../../api/network/ovn.ts';
import { compareText } from '../../base/compare-text.ts';
import { canonicalSubnet, containsSubnet } from '../../base/net/subnets.ts';
import { renderAddressSets, renderAcls } from './acls.ts';
import { renderBalancers, renderDrainingBalancer } from './balancers.ts';
import { gatewaysOf, type LogicalNetwork, type LogicalPort, type Segment } from './logical-network.ts';
import { renderRouter, renderRouterLink } from './router.ts';
import { hashOf, omitAbsentValues, row, type Row } from './rows.ts';
import { renderDnsRecords, renderPorts } from './switch-ports.ts';
import { planUplinkRoutes, routerHwaddr, type UplinkRouteResult } from './uplinks.ts';

export interface OvnRenderInputs {
  readonly clusterId: string;
  /** All networks, not only those of type OVN. */
  readonly networks: readonly Network[];
  readonly members: readonly Member[];
  readonly ports: readonly NetworkPort[];
  /** The listen addresses of forwards, which routers must not get. */
  readonly listenAddresses: ReadonlySet<string>;
  /** Returns the member to which the port's VM is moving live. */
  readonly findLiveTarget: (port: NetworkPort) => string | undefined;
  readonly compileRules: (
    network: Network,
    ports: readonly NetworkPort[],
  ) => Pick<LogicalNetwork, 'forwards' | 'policy'>;
}

export interface RenderedCluster {
  /** The rows by owner, which is a network or the owner of the shared rows. */
  readonly rows: ReadonlyMap<string, readonly Row[]>;
  readonly ways: ReadonlyMap<string, UplinkRouteResult>;
  /** An entry for each network that has rows. */
  readonly problems: ReadonlyMap<string, readonly string[]>;
}

interface RenderedNetwork {
  readonly rows: readonly Row[];
  /** What exceeds OVN's limits, and is omitted or blocked. */
  readonly problems: readonly string[];
}

/** Returns all rows that the northbound database must hold for this cluster. */
export function renderCluster(world: OvnRenderInputs): RenderedCluster {
  const { networks, members } = world;
  const ways = planUplinkRoutes(networks, members, world.listenAddresses);
  const portsOn = Map.groupBy(
    world.ports.toSorted((a, b) => compareText(a.metadata.name, b.metadata.name)),
    ({ spec }) => spec.network,
  );
  const chassisOf = new Map(members.map(({ metadata, status }) => [metadata.name, status?.ovn?.chassis]));
  const segments = new Map<string, Segment>();
  for (const network of networks.filter((one) => isOvn(one) && gatewaysOf(one).length > 0)) {
    const ports = (portsOn.get(network.metadata.name) ?? []).flatMap((port) => {
      const places = new Set(omitAbsentValues(port.spec.member, world.findLiveTarget(port)));
      return toLogicalPort(
        network,
        port,
        [...places].flatMap((member) => chassisOf.get(member) ?? []),
      );
    });
    segments.set(network.metadata.name, { network, ports });
  }
  const prefix = `muster_${hashOf(world.clusterId).slice(0, 8)}`;
  const rows = new Map<string, readonly Row[]>(
    segments.size === 0 ? [] : [['shared', renderSharedSets(prefix, networks)]],
  );
  const problems = new Map<string, readonly string[]>();
  for (const [name, segment] of segments) {
    const { network } = segment;
    const way = ways.get(name);
    const rendered = renderNetwork({
      ...segment,
      way: way === undefined || 'problem' in way ? undefined : way,
      peers: (network.spec.peers ?? [])
        .flatMap((other) => segments.get(other) ?? [])
        .filter((peer) => arePeers(network, peer.network)),
      barredSet: `${prefix}_${isPrivate(network) ? 'all' : 'private'}`,
      ...world.compileRules(network, portsOn.get(name) ?? []),
    });
    rows.set(ovnRowNamePrefix(network.metadata), rendered.rows);
    problems.set(name, rendered.problems);
  }
  return { rows, ways, problems };
}

/** Returns no port until its addresses are allocated, or if it has the router's MAC address. */
function toLogicalPort(
  network: Network,
  port: NetworkPort,
  chassis: readonly string[],
): readonly LogicalPort[] {
  const { metadata, spec } = port;
  const { hwaddr, routes = [] } = port.status ?? {};
  if (hwaddr === undefined || hwaddr === routerHwaddr(network)) return [];
  const addresses = addressesOfPort(port).filter((one) =>
    gatewaysOf(network).some((subnet) => containsSubnet(subnet, one)),
  );
  const who = { id: metadata.name, namespace: metadata.namespace ?? '', instance: spec.instance };
  const { dnsAliases, unfiltered } = spec;
  return [{ ...who, dnsAliases, hwaddr, addresses, routes, chassis, isUnfiltered: unfiltered === true }];
}

function renderSharedSets(prefix: string, networks: readonly Network[]): readonly Row[] {
  const subnetsOf = (some: readonly Network[]): readonly string[] =>
    some.flatMap(gatewaysOf).map(canonicalSubnet);
  return [
    ...renderAddressSets(`${prefix}_all`, subnetsOf(networks)),
    ...renderAddressSets(`${prefix}_private`, subnetsOf(networks.filter(isPrivate))),
  ];
}

function isPrivate({ spec }: Network): boolean {
  return spec.namespaces !== undefined;
}

/** Returns all northbound rows of one network. */
function renderNetwork(logical: LogicalNetwork): RenderedNetwork {
  const { network } = logical;
  const problems: string[] = [];
  const ports = renderPorts(logical);
  const balancers = renderBalancers(logical, problems);
  const inside = row('Logical_Switch', 'inside', {
    name: ovnRowNamePrefix(network.metadata),
    ports: [renderRouterLink(network, 'inside'), ...ports.values()],
    dns_records: renderDnsRecords(logical),
    load_balancer: balancers,
  });
  return {
    rows: [
      inside,
      ...renderRouter(logical, [...balancers, ...renderDrainingBalancer(logical)]),
      ...renderAcls(logical, ports, problems),
    ],
    problems,
  };
}
