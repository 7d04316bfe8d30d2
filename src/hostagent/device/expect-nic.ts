import { join } from 'node:path';
import { linkLocalAddress } from '../../base/net/eui64.ts';
import { quoteForShell } from '../../base/quote-for-shell.ts';
import type { NicSpec } from './driver.ts';
import {
  type HostExpectation,
  type ExpectationGroup,
  expectAddress,
  expectLink,
  expectMtu,
  expectLinkProperty,
  expectReversePathFilter,
  expectRoute,
  expectSysctl,
  expectUp,
  isSameSubnet,
  type Baseline,
} from '../drift/expectation.ts';
import type { Route } from '../drift/host-state.ts';
import { expectHostIsolation } from '../ovn/host-network.ts';
import { expectOwnBridge } from '../network/bridge/expect-own-bridge.ts';
import type { NetworkDriver, NetworkHost } from '../network/driver.ts';
import { expectForwarding } from '../network/forwarding.ts';
import type { Link } from '../system/list-links.ts';
import { bridgeGroup } from '../drift/nft-table.ts';
import { ovsPortNameOf } from '../network/ovn/port-splice.ts';
import { macvlanRelayNamesOf, routedGateways } from '../network/parent/pair-scripts.ts';
import { vlanNameOf } from '../network/parent/script-parts.ts';
import { portTable } from '../network/port-rules.ts';
import { portScriptOf } from '../network/port-script.ts';
import { routeProtocols } from '../network/route-protocols.ts';

/** A NIC of a running instance, as it was attached. */
export interface AttachedNic {
  readonly type: NetworkDriver['type'];
  readonly spec: NicSpec;
  readonly host: NetworkHost;
  readonly parent: string | undefined;
  readonly portsDirectory: string;
  readonly baseline: Baseline;
}

interface PortVlans {
  readonly ifname: string;
  readonly vlans: readonly { readonly vlan: number; readonly flags?: readonly string[] }[];
}

/** Returns what a NIC looks like in the host's kernel. The guest's end is the guest's. */
export function expectNic(nic: AttachedNic): ExpectationGroup {
  const { altName, id, isDirect, queueLength } = nic.spec;
  if (isDirect === true) return expectDirect(nic);
  return [
    { ...expectLink(id), device: id },
    ...expectConnection(nic),
    ...(queueLength
      ? [
          expectLinkProperty(
            id,
            'queue length',
            ({ txqlen }) => txqlen === queueLength,
            `txqueuelen ${queueLength}`,
          ),
        ]
      : []),
    ...(altName === undefined ? [] : [expectAltName(id, altName)]),
  ];
}

function expectConnection(nic: AttachedNic): ExpectationGroup {
  const { parent = '', spec } = nic;
  switch (nic.type) {
    case 'bridge':
      return expectBridgePort(nic);
    case 'host-bridge':
      return [...expectParent(parent), ...expectHostBridgePort(nic), ...expectSilent(spec.id)];
    case 'macvlan':
      return [
        ...expectParent(parent),
        ...expectVlanInterface(nic),
        ...expectRelay(nic),
        ...[spec.id, macvlanRelayNamesOf(spec.id).link].flatMap(expectSilent),
      ];
    case 'ovn':
      return expectSwitchPort(nic);
    case 'p2p':
    case 'routed':
      return expectRouted(nic);
    default:
      return [];
  }
}

/** The parent is the administrator's, so it is only reported. */
function expectParent(parent: string): ExpectationGroup {
  return [expectLink(parent), { ...expectUp(parent), fix: undefined }];
}

/** Gives the expectations one fix, which connects the NIC only once its filter is loaded. */
function withConnect(
  { portsDirectory, spec: { id } }: AttachedNic,
  connect: string,
  group: ExpectationGroup,
): ExpectationGroup {
  const filter = `nft list chain netdev ${portTable(id)} input >/dev/null 2>&1 || nft -f ${quoteForShell(join(portsDirectory, id))}`;
  return group.map((one) => ({ ...one, fix: `{ ${filter}; } && ${connect}` }));
}

function withScript(nic: AttachedNic, group: ExpectationGroup): ExpectationGroup {
  return withConnect(nic, `sh ${quoteForShell(portScriptOf(nic.portsDirectory, nic.spec.id))}`, group);
}

function expectPort(id: string, bridge: string, isIsolated: boolean): ExpectationGroup {
  const hasIsolation = ({ linkinfo }: Link): boolean =>
    (linkinfo?.info_slave_data?.['isolated'] ?? isIsolated) === isIsolated;
  return [
    expectLinkProperty(id, 'bridge', ({ master }) => master === bridge),
    expectLinkProperty(id, 'isolation', hasIsolation),
    expectUp(id),
  ];
}

function expectBridgePort(nic: AttachedNic): ExpectationGroup {
  const { bridge = '', id, isIsolated = false, mtu } = nic.spec;
  // An isolated port stays down until it is isolated again.
  const steps = [
    ...(isIsolated ? ['down'] : []),
    `master ${bridge}`,
    `type bridge_slave isolated ${isIsolated ? 'on' : 'off'}`,
    'up',
  ];
  const connect = steps.map((words) => `ip link set dev ${id} ${words}`).join(' && ');
  return [
    expectOwnBridge(bridge),
    ...(mtu === undefined ? [] : [expectMtu(id, mtu)]),
    ...withConnect(nic, connect, expectPort(id, bridge, isIsolated)),
  ];
}

function expectHostBridgePort(nic: AttachedNic): ExpectationGroup {
  const { host, parent = '' } = nic;
  const { isIsolated = false, taggedVlans = [], vlan } = host.nic ?? {};
  const vlans: HostExpectation = {
    what: `the VLANs of ${host.id}`,
    link: host.id,
    async isMet(state) {
      if (vlan === undefined && taggedVlans.length === 0) return true;
      const found =
        (await state.list<PortVlans>('bridge', 'vlan show')).find(({ ifname }) => ifname === host.id)
          ?.vlans ?? [];
      const untagged = found.find(({ flags }) => flags?.includes('PVID'))?.vlan;
      const isFiltered = (await state.links()).get(parent)?.linkinfo?.info_data?.['vlan_filtering'] === 1;
      const others = new Set(found.map((one) => one.vlan)).symmetricDifference(
        new Set([...taggedVlans, untagged ?? []].flat()),
      );
      return isFiltered && (vlan ?? untagged) === untagged && others.size === 0;
    },
  };
  // Leaving the bridge resets the port's VLANs and isolation.
  const connect = `ip link set dev ${host.id} nomaster && sh ${quoteForShell(portScriptOf(nic.portsDirectory, host.id))}`;
  return [
    ...withConnect(nic, connect, [...expectPort(host.id, parent, isIsolated), vlans]),
    expectFirstMtu(nic, host.id),
  ];
}

function expectRelay(nic: AttachedNic): ExpectationGroup {
  const { hwaddr, id } = nic.host;
  const { link } = macvlanRelayNamesOf(id);
  const isWhole = ({ address, flags }: Link): boolean =>
    address === hwaddr.toLowerCase() && flags.includes('ALLMULTI') && flags.includes('UP');
  return [
    ...withScript(nic, [expectLink(link), expectLinkProperty(link, 'settings', isWhole), expectUp(id)]),
    ...[id, link].map((one) => expectFirstMtu(nic, one)),
  ];
}

function expectSwitchPort(nic: AttachedNic): ExpectationGroup {
  const { id, mtu } = nic.spec;
  const end = ovsPortNameOf(id, { datapathType: 'netdev' });
  const port: HostExpectation = {
    what: `the switch port of ${id}`,
    link: end,
    async isMet(state) {
      const links = await state.links();
      return links.get(id)?.master !== undefined || links.get(end)?.flags.includes('UP') === true;
    },
  };
  return [
    ...withScript(nic, [expectUp(id), port]),
    ...(mtu === undefined ? [] : [expectMtu(id, mtu)]),
    ...[id, end].flatMap(expectHostIsolation),
  ];
}

function expectRouted(nic: AttachedNic): ExpectationGroup {
  const { host, parent, spec, type } = nic;
  const { id, routes = [] } = host;
  const way = { link: id, protocol: routeProtocols.routedNic };
  const hostEnd = [
    expectLinkProperty(id, 'group', ({ group }) => group === `${bridgeGroup}`, `group ${bridgeGroup}`),
    spec.mtu === undefined ? expectFirstMtu(nic, id) : expectMtu(id, spec.mtu),
    expectSysctl(id, 'ipv6', 'accept_ra', 0),
    ...withConnect(nic, `ip link set dev ${id} up`, [expectUp(id)]),
  ];
  if (type === 'p2p')
    return [
      ...hostEnd,
      ...routes.map((subnet) =>
        expectRoute({
          ...way,
          subnet,
          gateway: subnet.includes(':') ? linkLocalAddress(host.hwaddr) : undefined,
        }),
      ),
    ];
  const own = (['ipv4', 'ipv6'] as const).flatMap((family) => {
    const address = host[`${family}Address`];
    return address === undefined ? [] : { address, family };
  });
  return [
    ...hostEnd,
    ...own.flatMap(({ address, family }) => [
      family === 'ipv4'
        ? expectAddress(id, `${routedGateways.ipv4}/32`, 'scope link')
        : expectAddress(id, `${routedGateways.ipv6}/64`, 'scope link nodad'),
      expectRoute({ ...way, subnet: address }),
      ...routes
        .filter((subnet) => subnet.includes(':') === address.includes(':'))
        .map((subnet) => expectRoute({ ...way, subnet, gateway: address, flags: 'onlink' })),
      ...expectForwarding(family, id),
    ]),
    ...(parent === undefined
      ? []
      : [...expectParent(parent), ...own.flatMap(({ address }) => expectProxy(parent, address))]),
  ];
}

function expectProxy(parent: string, address: string): ExpectationGroup {
  const entry: HostExpectation = {
    what: `the proxy entry for ${address}`,
    link: parent,
    isPolled: true,
    isMet: async (state) =>
      (await state.list<Route>('ip', 'neigh show proxy')).some(
        ({ dev, dst }) => dev === parent && isSameSubnet(dst, address),
      ),
    fix: `ip neigh replace proxy ${address} dev ${quoteForShell(parent)}`,
  };
  return address.includes(':') ? [expectSysctl(parent, 'ipv6', 'proxy_ndp', 1), entry] : [entry];
}

/** The kernel deletes such a NIC inside its container together with its lower interface. */
function expectDirect(nic: AttachedNic): ExpectationGroup {
  const { baseline, host, parent = '', type } = nic;
  const vlan = host.nic?.vlan;
  if (type === 'physical' && vlan === undefined) return [];
  const lowers = vlan === undefined || type === 'physical' ? [parent] : [parent, vlanNameOf(parent, vlan)];
  const stacked = lowers.map((link): HostExpectation => ({
    what: `its NIC on ${link}`,
    link,
    device: host.id,
    async isMet(state) {
      const links = await state.links();
      const index = links.get(link)?.ifindex ?? 0;
      return index === (baseline[link] ??= index) || !links.has(parent);
    },
  }));
  return [...stacked, ...expectParent(parent), ...expectVlanInterface(nic)];
}

/** It is absent if the host has its own. If it is deleted, so is the NIC on it, whose repair creates both. */
function expectVlanInterface(nic: AttachedNic): ExpectationGroup {
  const { host, parent = '' } = nic;
  if (host.nic?.vlan === undefined) return [];
  const link = vlanNameOf(parent, host.nic.vlan);
  const ifPresent =
    (isMet: (own: Link, lower: Link | undefined) => boolean): HostExpectation['isMet'] =>
    async (state) => {
      const links = await state.links();
      const own = links.get(link);
      return own === undefined || isMet(own, links.get(parent));
    };
  const parentMtu = `$(ip -o link show dev ${quoteForShell(parent)} | grep -o 'mtu [0-9]*' | head -n 1)`;
  return [
    { ...expectUp(link), isMet: ifPresent(({ flags }) => flags.includes('UP')) },
    {
      what: `the MTU of ${link}`,
      link,
      isMinor: true,
      isMet: ifPresent(({ mtu }, lower) => mtu === lower?.mtu),
      fix: `ip link set dev ${link} ${parentMtu}`,
    },
    ...expectSilent(link),
  ];
}

/** For an interface that has inherited its MTU when it was attached. A larger one does no harm, and a macvlan shrinks with its parent. */
function expectFirstMtu({ baseline, parent = '', type }: AttachedNic, link: string): HostExpectation {
  let wanted = 0;
  return {
    what: `the MTU of ${link}`,
    link,
    isMinor: true,
    async isMet(state) {
      const links = await state.links();
      const mtu = links.get(link)?.mtu ?? 0;
      wanted = Math.min(
        (baseline[link] ??= mtu),
        (type === 'macvlan' ? links.get(parent)?.mtu : undefined) ?? Infinity,
      );
      return mtu >= wanted;
    },
    get fix() {
      return `ip link set dev ${link} mtu ${wanted}`;
    },
  };
}

function expectAltName(id: string, name: string): HostExpectation {
  const named = expectLinkProperty(id, `name ${name}`, ({ altnames = [] }) => altnames.includes(name));
  return { ...named, isMinor: true, fix: `ip link property add dev ${id} altname ${quoteForShell(name)}` };
}

/** See `silence`. */
function expectSilent(link: string): ExpectationGroup {
  return [
    expectSysctl(link, 'ipv6', 'disable_ipv6', 1),
    expectSysctl(link, 'ipv4', 'arp_ignore', 8),
    expectReversePathFilter(link),
  ];
}
