import { linkLocalAddress } from '../../../base/net/eui64.ts';
import { canonicalSubnet, hostOfCidr } from '../../../base/net/subnets.ts';
import {
  type HostExpectation,
  type ExpectationGroup,
  expectLink,
  expectMtu,
  expectLinkProperty,
  expectRoute,
  expectSysctl,
  expectUp,
  isSameSubnet,
} from '../../drift/expectation.ts';
import { expectForwarding } from '../forwarding.ts';
import type { Link } from '../../system/list-links.ts';
import type { NetworkSpec, SubnetSpec, TunnelSpec } from '../driver.ts';
import { expectOwnBridge } from './expect-own-bridge.ts';
import { describeLink, findLink, linkOf } from './link.ts';
import { findTunnels, floodHwaddr, renderTunnels, tunnelComponentPrefix } from './tunnels.ts';

interface FdbEntry {
  readonly mac: string;
  readonly ifname: string;
  readonly dst?: string;
}

/** Returns what a bridge and its tunnels look like in the kernel. The network's reconcile recreates an interface. */
export function expectBridge(network: NetworkSpec): readonly ExpectationGroup[] {
  const { interface: name, ipv4, ipv6, tunnel } = network;
  const settings: HostExpectation = {
    what: `the settings and addresses of ${name}`,
    link: name,
    async isMet(state) {
      const link = findLink([...(await state.links()).values()], network);
      // A missing port has its own expectation, and must not hide a change of the rest.
      const ports = network.externalInterfaces.filter((port) => link?.ports.includes(port));
      return (
        link?.ownerUid === network.uid &&
        link.isUp &&
        describeLink(link) === describeLink({ ...linkOf(network), ports })
      );
    },
  };
  return [
    [
      expectOwnBridge(name),
      settings,
      expectSysctl(name, 'ipv6', 'accept_ra', 0),
      ...[ipv4, ipv6].flatMap((subnet) => (subnet === undefined ? [] : expectSubnetRoute(name, subnet))),
      ...(ipv6 === undefined ? [] : expectLinkLocal(network)),
    ],
    ...network.externalInterfaces.map((port) => [
      expectLink(port),
      { ...expectLinkProperty(port, 'bridge', ({ master }) => master === name), isRequired: true } as const,
      expectUp(port),
    ]),
    ...(ipv4 === undefined ? [] : [expectForwarding('ipv4', name)]),
    ...(ipv6 === undefined ? [] : [expectForwarding('ipv6', name)]),
    ...(tunnel === undefined ? [] : expectTunnels(network, tunnel)),
  ];
}

function expectSubnetRoute(link: string, { address, nodeAddress }: SubnetSpec): HostExpectation {
  const flags = address.includes(':') ? 'metric 256' : `scope link src ${nodeAddress ?? hostOfCidr(address)}`;
  return expectRoute({ subnet: canonicalSubnet(address), link, protocol: 'kernel', flags });
}

/** Router advertisements need this address. The kernel creates it by itself, but only when the bridge first has a carrier. */
function expectLinkLocal({ interface: link, hwaddr }: NetworkSpec): ExpectationGroup {
  const isMet = ({ addr_info: all = [] }: Link): boolean =>
    all.some(({ local }) => local?.startsWith('fe80:'));
  const address = {
    ...expectLinkProperty(link, 'link-local address', isMet),
    fix: `ip addr replace ${linkLocalAddress(hwaddr)}/64 dev ${link} nodad`,
  };
  return [address, expectRoute({ subnet: 'fe80::/64', link, protocol: 'kernel', flags: 'metric 256' })].map(
    (one) => ({
      ...one,
      isMet: async (state) => (await state.links()).get(link)?.operstate !== 'UP' || one.isMet(state),
    }),
  );
}

function expectTunnels(network: NetworkSpec, tunnel: TunnelSpec): readonly ExpectationGroup[] {
  return renderTunnels(network).map(({ id, digest }, index) => {
    const name = id.slice(tunnelComponentPrefix.length);
    const isVxlan = tunnel.protocol === 'vxlan';
    const hasEnds = ({ linkinfo: { info_data: data = {} } = {} }: Link): boolean =>
      isSameSubnet(String(data.local ?? data['local6']), tunnel.local) &&
      (isVxlan
        ? data['id'] === tunnel.id && data['port'] === tunnel.port
        : isSameSubnet(String(data['remote']), tunnel.remotes[index] ?? ''));
    const isAttached = (link: Link): boolean => findTunnels([link], network).get(id) === digest;
    // The reconcile recreates a tunnel that is down.
    const stop = 'down';
    return [
      expectLink(name),
      { ...expectLinkProperty(name, 'attachment', isAttached), isRequired: true },
      expectLinkProperty(name, 'endpoints', hasEnds, stop),
      expectMtu(name, network.mtu),
      ...(isVxlan ? [expectPeers(name, tunnel.remotes, `ip link set dev ${name} ${stop}`)] : []),
    ];
  });
}

function expectPeers(name: string, remotes: readonly string[], fix: string): HostExpectation {
  return {
    what: `the peers of ${name}`,
    link: name,
    fix,
    async isMet(state) {
      const entries = await state.list<FdbEntry>('bridge', 'fdb show state permanent');
      const peers = entries.flatMap(({ ifname, mac, dst }) =>
        ifname === name && mac === floodHwaddr ? (dst ?? []) : [],
      );
      return (
        peers.length === remotes.length &&
        remotes.every((remote) => peers.some((peer) => isSameSubnet(peer, remote)))
      );
    },
  };
}
