import type { Network } from '../generated/network.ts';

/** Networks that put NICs on an interface that the member has, and have no subnet, DHCP or DNS of ours. */
export const parentTypes = ['host-bridge', 'ipvlan', 'macvlan', 'physical', 'routed'] as const;
export type ParentType = (typeof parentTypes)[number];

export function isParentType(type: string): type is ParentType {
  return parentTypes.some((one) => one === type);
}

export function parentOn({ spec }: Network, member: string): string | undefined {
  return spec.members?.find(({ name }) => name === member)?.parent ?? spec.parent;
}

/** Such a member takes no part in the network. One that is routed may do without parents altogether. */
export function lacksParent(network: Network, member: string): boolean {
  const { type, members = [] } = network.spec;
  if (!isParentType(type) || parentOn(network, member) !== undefined) return false;
  return type !== 'routed' || members.some(({ parent }) => parent !== undefined);
}
