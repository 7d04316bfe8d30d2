import type { InstanceDeviceNic } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { entriesMatchInstance, type Grantee, isGrantFor } from '../../api/instance/host-access.ts';
import { defaultNamespace } from '../../api/names.ts';
import { admitsNamespace } from '../../api/network/network.ts';
import { isParentType, type ParentType } from '../../api/network/parent-network.ts';
import type { ObjectName } from '../../api/resource.ts';
import { containsSubnet, overlaps } from '../../base/net/subnets.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { NicSpec } from './driver.ts';
import type { NetworkHost, ParentNic } from '../network/driver.ts';

export interface DesiredNic {
  readonly instance: Grantee;
  readonly isMachine: boolean;
  readonly device: string;
  readonly nic: InstanceDeviceNic;
  /** What the network's grants do not allow, regardless of its type. */
  readonly denied: readonly string[];
}

type Field = keyof InstanceDeviceNic;

const onHostEnd: readonly Field[] = ['ingressLimit', 'egressLimit', 'priority', 'hostName'];
const addresses: readonly Field[] = ['ipv4Address', 'ipv6Address'];
const routes: readonly Field[] = ['ipv4Routes', 'ipv6Routes'];
const ofBridges: readonly Field[] = ['isolated', 'taggedVlans'];

const unserved: Readonly<Record<ParentType, readonly Field[]>> = {
  'host-bridge': routes,
  macvlan: [...routes, ...ofBridges],
  ipvlan: [...routes, ...ofBridges, ...addresses, ...onHostEnd, 'hwaddr'],
  p2p: [...ofBridges, ...addresses, 'vlan'],
  physical: [...routes, ...ofBridges, ...addresses, ...onHostEnd],
  routed: [...ofBridges, 'vlan'],
};

/** Returns undefined on a network without a parent. */
export function describeNic(desired: DesiredNic, network: Network): ParentNic | undefined {
  const { spec } = network;
  const { type, unfilteredInstances = [] } = spec;
  if (!isParentType(type)) return undefined;
  const { instance, device, nic } = desired;
  const isUnfiltered = entriesMatchInstance(unfilteredInstances, instance);
  return {
    name: nic.name ?? device,
    isDirect: isDirect(desired, type, isUnfiltered),
    mtu: nic.mtu ?? spec.mtu,
    vlan: nic.vlan ?? spec.vlan,
    taggedVlans: nic.taggedVlans,
    isIsolated: nic.isolated,
    queueLength: nic.queueLength,
    refusal:
      describeBarred(instance, network) ??
      describeUnserved(desired, type) ??
      describeDenied(desired, type, spec) ??
      describeUnguarded(nic, type, isUnfiltered),
  };
}

/** Returns the parent-related fields of a NIC in the instance's definition. Empty for a NIC on another type of network. */
export function buildNicParentFields(
  { nic, ipv4Address, ipv6Address }: NetworkHost,
  parent: string | undefined,
): Pick<NicSpec, 'isDirect' | 'mtu' | 'wiring'> {
  if (nic === undefined) return {};
  const text = JSON.stringify([parent, nic.vlan, nic.taggedVlans, nic.refusal, ipv4Address, ipv6Address]);
  return {
    wiring: sha256Hex(text).slice(0, 16),
    ...(nic.isDirect ? { isDirect: true } : {}),
    ...(nic.mtu === undefined ? {} : { mtu: nic.mtu }),
  };
}

function isDirect({ isMachine, nic }: DesiredNic, type: ParentType, isUnfiltered: boolean): boolean {
  if (type !== 'macvlan') return type === 'ipvlan' || type === 'physical';
  return isUnfiltered && !isMachine && listGiven(nic, onHostEnd).length === 0;
}

function describeBarred({ namespace = defaultNamespace }: ObjectName, network: Network): string | undefined {
  if (admitsNamespace(network, namespace)) return undefined;
  return `is not available to namespace ${namespace}; an administrator can add it to spec.namespaces of the Network`;
}

function describeUnserved({ isMachine, nic }: DesiredNic, type: ParentType): string | undefined {
  if (isMachine && type === 'physical')
    return 'is only for containers; for a virtual machine, pass the parent through as a pci device';
  if (isMachine && type === 'ipvlan')
    return 'is only for containers; use a network of type macvlan or routed';
  const fields = listGiven(nic, [...unserved[type], 'acls']);
  if (fields.length > 0) return `is of type ${type}, whose NICs do not support ${fields.join(', ')}`;
  if (
    nic.ipv6Address !== undefined &&
    (nic.ipv6Address.includes('%') || overlaps('fe80::/10', nic.ipv6Address))
  )
    return 'does not accept a link-local ipv6Address: that is derived from the MAC address';
  return type === 'routed' ? describeUnroutable(nic) : undefined;
}

function describeUnroutable(nic: InstanceDeviceNic): string | undefined {
  if (listGiven(nic, addresses).length === 0)
    return 'is routed: the NIC needs an ipv4Address or an ipv6Address';
  if (listGiven(nic, ['ipv4Routes']).length > 0 && nic.ipv4Address === undefined)
    return 'is routed: ipv4Routes need an ipv4Address';
  if (listGiven(nic, ['ipv6Routes']).length > 0 && nic.ipv6Address === undefined)
    return 'is routed: ipv6Routes need an ipv6Address';
  return undefined;
}

/** VLANs and routed addresses need a grant: a tag leads into another segment, and a route diverts the member's own traffic. */
function describeDenied(
  { instance, nic, denied }: DesiredNic,
  type: ParentType,
  { grants = [], vlan }: Network['spec'],
): string | undefined {
  const own = grants.filter((grant) => isGrantFor(grant, instance));
  const ranges = own.flatMap(({ vlans = [] }) => vlans).map((range) => range.split('-').map(Number));
  const subnets = own.flatMap((grant) => grant.routes ?? []);
  const ids = [nic.vlan, ...(nic.taggedVlans ?? [])].filter((id) => id !== undefined);
  const routed =
    type === 'routed' ? [nic.ipv4Address, nic.ipv6Address].filter((one) => one !== undefined) : [];
  const all = [
    ...denied,
    ...ids
      .filter((id) => id !== vlan && !ranges.some(([first = 0, last = first]) => first <= id && id <= last))
      .map((id) => `the VLAN ${id}`),
    ...routed
      .filter((address) => !subnets.some((subnet) => containsSubnet(subnet, address)))
      .map((address) => `the address ${address}`),
  ];
  if (all.length === 0) return undefined;
  return `does not grant it ${all.join(', ')}; an administrator can add that to spec.grants of the Network`;
}

function describeUnguarded(
  nic: InstanceDeviceNic,
  type: ParentType,
  isUnfiltered: boolean,
): string | undefined {
  const hasTags = listGiven(nic, ['taggedVlans']).length > 0;
  if (isUnfiltered || !(hasTags || type === 'ipvlan' || type === 'physical')) return undefined;
  const what = hasTags ? 'tagged frames' : `a NIC of type ${type}`;
  return `cannot restrict ${what} to its own addresses; an administrator can add the instance to spec.unfilteredInstances of the Network`;
}

function listGiven(nic: InstanceDeviceNic, fields: readonly Field[]): readonly Field[] {
  return fields.filter((field) => {
    const value = nic[field];
    return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false && value !== 0;
  });
}
