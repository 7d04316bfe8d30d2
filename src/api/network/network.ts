import type { NetworkPort } from '../generated/network-port.ts';
import type { Network } from '../generated/network.ts';

/** Whether the network is one segment across all members. The cluster then allocates its addresses, as NetworkPorts. */
export function spansMembers({ spec }: Network): boolean {
  return spec.type === 'ovn' || isOverlayBridge({ spec });
}

export function isOverlayBridge({ spec }: Pick<Network, 'spec'>): boolean {
  return spec.type === 'bridge' && (spec.bridge?.mode ?? 'standard') !== 'standard';
}

export function hasTunnels(network: Network): boolean {
  return isOverlayBridge(network) && network.spec.bridge?.mode !== 'external';
}

export function admitsNamespace({ spec }: Network, namespace: string): boolean {
  return spec.namespaces?.includes(namespace) ?? true;
}

export function describeNotAdmitted({ metadata }: Network, namespace: string): string {
  return `network ${metadata.name} is not available to namespace ${namespace}; an administrator can add it to spec.namespaces of the Network`;
}

export function arePeers(one: Network, other: Network): boolean {
  return findPeerProblem(one, other) === undefined && one.spec.peers?.includes(other.metadata.name) === true;
}

/** Returns why `other` cannot peer with `one`. Completes "network OTHER …". */
export function findPeerProblem(one: Network, other: Network): string | undefined {
  const { name } = one.metadata;
  if (other.metadata.name === name) return 'is this network itself';
  if (other.spec.type !== one.spec.type) return `is of type ${other.spec.type}`;
  // A reply from another member would be routed to that member's own bridge.
  if (spansMembers(other) !== spansMembers(one))
    return 'has another mode: both networks must span the members, or neither';
  return other.spec.peers?.includes(name) === true ? undefined : `does not name ${name} in its spec.peers`;
}

export function addressesOfPort({ status }: NetworkPort): readonly string[] {
  return [status?.ipv4Address, status?.ipv6Address].filter((address) => address !== undefined);
}
