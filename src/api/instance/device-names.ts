import { sha256Hex } from '../../base/sha256-hex.ts';

/**
 * Also the name of the host's end of a NIC, for which the kernel allows 15 characters. The digest keeps one name per
 * instance and device, also across hosts.
 */
export function deviceId(instanceUid: string, device: string): string {
  return `mv${digest(instanceUid, device).slice(0, 12)}`;
}

/** A fixed address, so that leases and neighbours hold over restarts and moves. The prefix is Xen's, as LXD's. */
export function nicHwaddr(instanceUid: string, device: string): string {
  const [a, b, c] = digest(instanceUid, device, 'hwaddr').match(/../g) ?? [];
  return `00:16:3e:${a ?? '00'}:${b ?? '00'}:${c ?? '00'}`;
}

function digest(...parts: readonly string[]): string {
  return sha256Hex(parts.join('\n'));
}
