import type { Network } from '../api/generated/network.ts';
import { list, networkKeys, text } from './key-tables.ts';
import type { LxdNetwork, Translation } from './lxd-objects.ts';
import { pickDescription, translateConfig } from './translate-config.ts';

type Spec = Network['spec'];

export interface NetworkNameMapper {
  nameOf(kind: 'acl' | 'member' | 'network', name: string): string;
}

const types = ['bridge', 'macvlan', 'ovn', 'physical'] as const;
const needless =
  /^(ipv[46]\.firewall=true|security\.acls\.default\..*|bridge\.driver=native|dns\.mode=managed)$/;
// External interfaces are not translated, because the new bridge would take them from the old one.
const { 'bridge.external_interfaces': _taken, ...keys } = networkKeys.keys;

/** Returns undefined if Muster does not support the network's type. */
export function translateNetwork(
  network: LxdNetwork,
  naming: NetworkNameMapper,
  usualDomain: string,
): Translation<Spec> | undefined {
  const type = types.find((known) => known === network.type);
  if (type === undefined) return undefined;
  const rules = {
    keys: {
      ...keys,
      network: { ...text('ovn', 'uplink'), read: (name: string) => naming.nameOf('network', name) },
      'security.acls': {
        ...list('acls'),
        read: (names: string) => names.split(',').map((name) => naming.nameOf('acl', name.trim())),
      },
    },
    free: /^user\./,
    needless,
  };
  const config = {
    ...(['bridge', 'ovn'].includes(type) && listUsual(network, usualDomain)),
    ...network.config,
  };
  const { spec, left } = translateConfig(config, rules);
  const { member: _own, ...shared } = spec as Partial<Spec> & { member?: object }; // the rules determine the shape
  const members = Object.entries(network.memberConfigs).flatMap(([name, own]) => {
    const { member } = translateConfig(own, rules).spec as { member?: object }; // the rules determine the shape
    return member === undefined ? [] : [{ name: naming.nameOf('member', name), ...member }];
  });
  return {
    spec: { type, ...pickDescription(network), ...shared, ...(members.length > 0 && { members }) },
    left,
  };
}

/** Returns LXD's defaults for absent keys, where Muster's would differ. */
function listUsual({ config }: LxdNetwork, domain: string): Record<string, string> {
  const ofFamily = (family: string): readonly (readonly [string, string])[] =>
    (config?.[`${family}.address`] ?? 'none') === 'none'
      ? [[`${family}.address`, 'none']]
      : [[`${family}.nat`, 'false']];
  return Object.fromEntries([['dns.domain', domain], ...ofFamily('ipv4'), ...ofFamily('ipv6')]);
}
