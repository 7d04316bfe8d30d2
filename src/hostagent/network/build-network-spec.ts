import { networkSettings } from '../../api/defaults.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Network, NetworkStatusNode } from '../../api/generated/network.ts';
import { findWireGuardPort } from '../../api/network/encryption.ts';
import { hasTunnels, isOverlayBridge } from '../../api/network/network.ts';
import { parentInterfaceOn } from '../../api/network/parent-network.ts';
import type { Ipv4Spec, Ipv6Spec, NetworkSpec, TunnelSpec } from './driver.ts';
import { gatewayHwaddr, networkInterfaceName, networkLabel } from '../shared/network-names.ts';
import { describeDeniedDnsmasq } from '../../api/instance/host-access.ts';
import { listRawLines } from '../../api/instance/raw-lines.ts';

/**
 * Builds the driver's view of a network: its settings, its allocated addresses and this member's part. Without
 * the Cluster, nothing is granted.
 */
export function buildNetworkSpec(network: Network, memberName: string, cluster?: Cluster): NetworkSpec {
  const { name, uid = '' } = network.metadata;
  const { bridge, dns } = networkSettings(network);
  const part = network.spec.members?.find((member) => member.name === memberName);
  const externalInterfaces = part?.externalInterfaces ?? [];
  const node = findMemberMeshNode(network, memberName);
  const ipv4 = buildIpv4(network, node);
  const ipv6 = buildIpv6(network, node);
  const tunnel = encrypt(buildTunnel(network, node), memberName, cluster);
  const peers = network.status?.peers?.map(networkInterfaceName);
  const parent = parentInterfaceOn(network, memberName);
  return {
    name,
    uid,
    interface: networkLabel(name, network.spec.type),
    hwaddr: node?.hwaddr ?? bridge.hwaddr ?? gatewayHwaddr(uid),
    mtu: bridge.mtu,
    dns: { domain: dns.domain, hasNames: dns.mode !== 'none', search: dns.search },
    ...(parent === undefined ? {} : { parent }),
    ...buildRaw(network, cluster),
    externalInterfaces,
    takenInterfaces: externalInterfaces,
    isJoined: node !== undefined,
    isPrivate: network.spec.namespaces !== undefined,
    ...(ipv4 && { ipv4 }),
    ...(ipv6 && { ipv6 }),
    ...(tunnel && { tunnel }),
    ...(peers && { peers }),
  };
}

function buildRaw(network: Network, cluster: Cluster | undefined): Pick<NetworkSpec, 'rawDnsmasq'> {
  const rawDnsmasq = listRawLines(network.spec.raw?.dnsmasq);
  return rawDnsmasq.length > 0 && describeDeniedDnsmasq(cluster, network) === undefined ? { rawDnsmasq } : {};
}

export function findMemberMeshNode(network: Network, memberName: string): NetworkStatusNode | undefined {
  return isOverlayBridge(network)
    ? network.status?.nodes?.find(({ name }) => name === memberName)
    : undefined;
}

function buildIpv4(network: Network, node: NetworkStatusNode | undefined): Ipv4Spec | undefined {
  const address = network.status?.ipv4Address;
  if (address === undefined) return undefined;
  const { dhcp, dhcpExpirySeconds, dhcpRanges, nat, natAddress, routing } = networkSettings(network).ipv4;
  return {
    address,
    natAddress,
    dhcpRanges,
    dhcpExpirySeconds,
    nodeAddress: node?.ipv4Address,
    ...(network.spec.uplink && { ovnRanges: network.spec.uplink.ovnRanges }),
    hasNat: nat,
    hasDhcp: dhcp,
    isUnrouted: !routing,
  };
}

function buildIpv6(network: Network, node: NetworkStatusNode | undefined): Ipv6Spec | undefined {
  const address = network.status?.ipv6Address;
  if (address === undefined) return undefined;
  const { dhcp, dhcpStateful, nat, natAddress, routing } = networkSettings(network).ipv6;
  return {
    address,
    natAddress,
    nodeAddress: node?.ipv6Address,
    // Addresses in fc00::/7 are not routable outside, so they default to NAT.
    hasNat: nat ?? /^f[cd]/i.test(address),
    hasDhcp: dhcp,
    isUnrouted: !routing,
    isStateful: dhcpStateful,
  };
}

function buildTunnel(network: Network, node: NetworkStatusNode | undefined): TunnelSpec | undefined {
  const { nodes = [], tunnelId: id } = network.status ?? {};
  const local = node?.tunnelAddress;
  if (!hasTunnels(network) || id === undefined || local === undefined) return undefined;
  const { mode, tunnelPort: port } = networkSettings(network).bridge;
  const remotes = new Set(nodes.flatMap(({ tunnelAddress }) => tunnelAddress ?? []));
  remotes.delete(local);
  return {
    id,
    port,
    local,
    protocol: mode === 'gre' ? 'gre' : 'vxlan',
    remotes: [...remotes].filter((remote) => remote.includes(':') === local.includes(':')).toSorted(),
  };
}

/** Follows the Cluster and not the network's status, which is not kept up to date while the network is being deleted. */
function encrypt(
  tunnel: TunnelSpec | undefined,
  memberName: string,
  cluster: Cluster | undefined,
): TunnelSpec | undefined {
  if (tunnel === undefined || findWireGuardPort(cluster) === undefined) return tunnel;
  const peers = cluster?.status?.wireGuardPeers ?? [];
  const local = peers.find(({ member }) => member === memberName)?.address;
  const remotes = peers.map(({ address }) => address).filter((address) => address !== local);
  // Without an address, no tunnel is better than one in clear text.
  return local === undefined
    ? undefined
    : {
        ...tunnel,
        local,
        remotes: remotes.toSorted(),
        outerRemotes: tunnel.remotes,
        wireGuardPort: findWireGuardPort(cluster),
      };
}
