import type { Network } from '../api/generated/network.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import { UsageError } from '../base/usage-error.ts';
import { integer } from './key-tables.ts';
import type { LxdConfigMap } from './lxd-objects.ts';

type Spec = Network['spec'];

const types: ReadonlyMap<string, Spec['type']> = new Map([
  ['bridged', 'host-bridge'],
  ['ipvlan', 'ipvlan'],
  ['macvlan', 'macvlan'],
  ['p2p', 'p2p'],
  ['physical', 'physical'],
  ['routed', 'routed'],
] as const);

/** Returns the Network that replaces a NIC's `nictype` and `parent`, with the grants that the NIC needs. */
export function describeParentNetwork(device: LxdConfigMap, namespace: string, where: string): Spec {
  const { nictype = '', parent, vlan } = device;
  const type = types.get(nictype);
  if (type === undefined)
    throw new UsageError(
      `${where}: the nictype "${nictype}" is not supported by this release; use one of ${[...types.keys()].join(', ')}`,
    );
  if (parent === undefined && type !== 'routed' && type !== 'p2p')
    throw new UsageError(`${where}: parent is missing`);
  if (vlan !== undefined && integer().read(vlan) === undefined)
    throw new UsageError(`${where}: vlan: "${vlan}" is not an integer`);
  return {
    type,
    ...(parent === undefined ? {} : { parent }),
    ...(vlan === undefined ? {} : { vlan: Number(vlan) }),
    ...grantTo(device, type, [`${namespace}/*`]),
  };
}

/** Returns the name that such a Network gets. */
export function nameParentNetwork({ nictype = '', parent, vlan }: LxdConfigMap): string {
  const words = [nictype, parent, vlan].filter((word) => word !== undefined).join('-');
  if (/^[a-z][a-z0-9.-]{0,13}[a-z0-9]$/.test(words)) return words;
  return `${nictype}-${sha256Hex(words).slice(0, 6)}`;
}

/** Returns the name of an existing Network with the same type, parent and VLAN. */
export function findParentNetwork(wanted: Spec, networks: ReadonlyMap<string, Spec>): string | undefined {
  return [...networks].find(
    ([, { type, parent, vlan, members = [] }]) =>
      type === wanted.type && vlan === wanted.vlan && (parent ?? members[0]?.parent) === wanted.parent,
  )?.[0];
}

function grantTo(device: LxdConfigMap, type: Spec['type'], instances: string[]): Partial<Spec> {
  const listOf = (...keys: readonly string[]): string[] =>
    keys.flatMap((key) => device[key]?.match(/[^\s,]+/g) ?? []);
  const routes = (
    type === 'routed' || type === 'p2p'
      ? listOf('ipv4.address', 'ipv6.address', 'ipv4.routes', 'ipv6.routes')
      : []
  ).map((one) => (one.includes('/') ? one : `${one}/${one.includes(':') ? 128 : 32}`));
  const vlans = listOf('vlan.tagged');
  return {
    ...(type === 'ipvlan' || type === 'physical' || vlans.length > 0
      ? { unfilteredInstances: instances }
      : {}),
    ...(routes.length + vlans.length === 0 ? {} : { grants: [{ instances, routes, vlans }] }),
  };
}
