import { networkSettings } from '../../api/defaults.ts';
import type { Network } from '../../api/generated/network.ts';
import type { NicSpec } from '../device/driver.ts';
import { networkLabel } from './names.ts';

/** Returns how a network's NICs are attached, and their default MTU. */
export function wireNic(network: Network): Pick<NicSpec, 'bridge' | 'mtu' | 'network'> {
  const name = networkLabel(network.metadata.name, network.spec.type);
  if (network.spec.type === 'bridge') return { bridge: name, mtu: networkSettings(network).bridge.mtu };
  if (network.spec.type === 'ovn') return { network: name, mtu: networkSettings(network).bridge.mtu };
  return { network: name };
}
