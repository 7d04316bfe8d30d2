import type { Network } from '../generated/network.ts';

/** Network types that attach NICs to an existing host interface, without a subnet, DHCP or DNS from Muster. */
export const parentTypes = ['host-bridge', 'ipvlan', 'macvlan', 'p2p', 'physical', 'routed'] as const;
export type ParentType = (typeof parentTypes)[number];

export function isParentType(type: string): type is ParentType {
  return parentTypes.some((one) => one === type);
}

export function parentInterfaceOn({ spec }: Network, member: string): string | undefined {
  return spec.members?.find(({ name }) => name === member)?.parent ?? spec.parent;
}

/**
 * Whether the member has no parent interface, and so is not part of the network. A routed network may have no parents at
 * all.
 */
export function lacksParent(network: Network, member: string): boolean {
  const { type, members = [] } = network.spec;
  if (!isParentType(type) || type === 'p2p' || parentInterfaceOn(network, member) !== undefined) return false;
  return type !== 'routed' || members.some(({ parent }) => parent !== undefined);
}
