import type { NetworkSpec } from '../../api/generated/network.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

const longestInterfaceName = 15;

// The kernel reserves these names, which have directories beside those of the interfaces in /proc/sys/net.
const refusedByKernel: readonly string[] = ['all', 'default'];

/** Returns a bridge's interface name: the network's own name if the kernel accepts it, so that users recognize it. */
export function networkInterfaceName(name: string): string {
  const isReserved = name === 'lo' || refusedByKernel.includes(name);
  if (name.length <= longestInterfaceName && /^[a-z][a-z0-9.-]*$/.test(name) && !isReserved) return name;
  return `mb${sha256Hex(name).slice(0, 12)}`;
}

/**
 * The name by which records and NICs refer to a network. Only a bridge is an interface, so other types may use
 * reserved names.
 */
export function networkLabel(name: string, type: NetworkSpec['type']): string {
  return type !== 'bridge' && refusedByKernel.includes(name) ? name : networkInterfaceName(name);
}

/** Returns the gateway's MAC address. It is the same on every member, so that it does not change when an instance moves. */
export function gatewayHwaddr(uid: string): string {
  const [a, b, c] = sha256Hex(`${uid}\nbridge`).match(/../g) ?? [];
  return `00:16:3e:${a ?? '00'}:${b ?? '00'}:${c ?? '00'}`;
}

/** Network names contain no underscore, so no bridge has this prefix. */
export const wireGuardPrefix = 'muster_wg';

/** The beginning of the alias of a VXLAN or GRE interface. */
export const tunnelAliasPrefix = 'muster-tunnel:';
