import type { KubernetesObject } from '../../api/meta.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import type { HostDefaults } from './addresses.ts';
import type { PreseedNetwork } from './preseed.ts';

/** For keys that the preseed omits, adds LXD's defaults for a new bridge, or the existing values of `musterbr0`. */
export function withDefaults(network: PreseedNetwork, { hasIpv6 }: HostDefaults): PreseedNetwork {
  const { name, type, config } = network;
  if (name === 'musterbr0') {
    const isFixed = config['ipv4.address']?.includes('/') === true;
    return isFixed ? { ...network, config: { 'ipv4.nat': 'true', ...config } } : network;
  }
  const getsIpv6 =
    hasIpv6 === true && type === 'bridge' && (config['bridge.mode'] ?? 'standard') === 'standard';
  return getsIpv6 ? { ...network, config: { 'ipv6.address': 'auto', ...config } } : network;
}

/** Returns the Network without those defaults. As in LXD, an existing one keeps the settings that the preseed omits. */
export function withoutDefaults(object: KubernetesObject, { config }: PreseedNetwork): KubernetesObject {
  const unless = (key: string, field: string): object =>
    Object.hasOwn(config, key) ? {} : { [field]: null };
  const ipv6 = { ...unless('ipv6.nat', 'nat'), ...unless('ipv6.address', 'address') };
  return patchSpec(object, { spec: { ipv4: unless('ipv4.nat', 'nat'), ipv6 } });
}
