import type { Network } from '../../api/generated/network.ts';
import { hasTunnels, isJoinedBridge } from '../../api/network/network.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { HostError } from '../exec/host-error.ts';
import { findNode } from './build-network-spec.ts';

/** Whether the controller has yet to allocate this member's node in a joined bridge. Throws if the allocation is unusable. */
export function awaitsNode(network: Network, memberName: string): boolean {
  if (!isJoinedBridge(network)) return false;
  const node = findNode(network, memberName);
  const { ipv4Address, ipv6Address, nodes = [], tunnelId } = network.status ?? {};
  if (node === undefined || (hasTunnels(network) && tunnelId === undefined)) return true;
  const refuse = (problem: string): never => {
    throw new HostError('NotSupported', `joining network ${network.metadata.name}: ${problem}`);
  };
  if (ipv4Address !== undefined && !containsSubnet(ipv4Address, node.ipv4Address ?? ''))
    refuse('no IPv4 address is left for this member; use a larger subnet');
  if (ipv6Address?.endsWith('/64') === false)
    refuse('the IPv6 subnet of a bridge that spans members must be a /64');
  if (!hasTunnels(network)) return false;
  if (node.tunnelAddress === undefined)
    refuse("this member's address is a host name; set its tunnel endpoint in spec.members[].tunnelAddress");
  const families = new Set(nodes.flatMap(({ tunnelAddress }) => tunnelAddress?.includes(':') ?? []));
  if (families.size > 1 && node.tunnelAddress?.includes(':') === true)
    refuse("the other members' tunnels use IPv4; set an IPv4 spec.members[].tunnelAddress for this one");
  return false;
}
