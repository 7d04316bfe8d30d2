import type { Network } from '../../api/generated/network.ts';
import { hasTunnels, isJoinedBridge } from '../../api/network/network.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { HostError } from '../exec/host-error.ts';
import { findNode } from './build-network-spec.ts';

/** Whether the controller has still to give this member its place in a joined bridge. Throws where it could not. */
export function awaitsNode(network: Network, memberName: string): boolean {
  if (!isJoinedBridge(network)) return false;
  const node = findNode(network, memberName);
  const { ipv4Address, ipv6Address, nodes = [], tunnelId } = network.status ?? {};
  if (node === undefined || (hasTunnels(network) && tunnelId === undefined)) return true;
  const refuse = (problem: string): never => {
    throw new HostError('NotSupported', `joining network ${network.metadata.name}: ${problem}`);
  };
  if (ipv4Address !== undefined && !containsSubnet(ipv4Address, node.ipv4Address ?? ''))
    refuse('no IPv4 address is left for this member itself; a larger subnet has more');
  if (ipv6Address?.endsWith('/64') === false) refuse('the IPv6 subnet of a joined bridge has to be a /64');
  if (!hasTunnels(network)) return false;
  if (node.tunnelAddress === undefined)
    refuse('this member is reached by a name; say in spec.members[].tunnelAddress where its tunnels end');
  const families = new Set(nodes.flatMap(({ tunnelAddress }) => tunnelAddress?.includes(':') ?? []));
  if (families.size > 1 && node.tunnelAddress?.includes(':') === true)
    refuse('the tunnels of other members are of IPv4; give this one such a spec.members[].tunnelAddress');
  return false;
}
