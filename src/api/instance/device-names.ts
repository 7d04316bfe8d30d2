import { sha256Hex } from '../../base/sha256-hex.ts';
import type { ObjectMeta } from '../meta.ts';
import { readKeptHwaddrs } from './kept-hwaddrs.ts';

/**
 * Also used as the name of a NIC's host-side interface, which the kernel limits to 15 characters. The hash gives each
 * instance and device the same name on every host.
 */
export function deviceId(instanceUid: string, device: string): string {
  return `mv${digest(instanceUid, device).slice(0, 12)}`;
}

/**
 * A stable MAC address, so that DHCP leases and neighbour entries survive restarts and moves. Uses Xen's prefix, as LXD
 * does.
 */
export function nicHwaddr(instanceUid: string, device: string): string {
  const [a, b, c] = digest(instanceUid, device, 'hwaddr').match(/../g) ?? [];
  return `00:16:3e:${a ?? '00'}:${b ?? '00'}:${c ?? '00'}`;
}

/** The MAC address of an instance's NIC that sets none. */
export function findDefaultHwaddr(metadata: ObjectMeta, device: string): string {
  return readKeptHwaddrs(metadata)?.get(device) ?? nicHwaddr(metadata.uid ?? '', device);
}

function digest(...parts: readonly string[]): string {
  return sha256Hex(parts.join('\n'));
}
