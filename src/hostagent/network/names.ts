import type { NetworkSpec } from '../../api/generated/network.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

const longestInterfaceName = 15;

// The kernel has directories of these names beside those of the interfaces in /proc/sys/net.
const refusedByKernel: readonly string[] = ['all', 'default'];

/** Of a bridge: the network's own name where the kernel takes it, so that people recognise it. */
export function networkInterfaceName(name: string): string {
  const isReserved = name === 'lo' || refusedByKernel.includes(name);
  if (name.length <= longestInterfaceName && /^[a-z][a-z0-9.-]*$/.test(name) && !isReserved) return name;
  return `mb${sha256Hex(name).slice(0, 12)}`;
}

/** How the host's records and NICs refer to a network. Only a bridge becomes an interface, so the other types keep any name. */
export function networkLabel(name: string, type: NetworkSpec['type']): string {
  return type !== 'bridge' && refusedByKernel.includes(name) ? name : networkInterfaceName(name);
}

/** The same on every member, so that an instance that moves finds its gateway where it was. */
export function networkHwaddr(uid: string): string {
  const [a, b, c] = sha256Hex(`${uid}\nbridge`).match(/../g) ?? [];
  return `00:16:3e:${a ?? '00'}:${b ?? '00'}:${c ?? '00'}`;
}
