import ipaddr from 'ipaddr.js';
import { canonicalIp } from './canonical-ip.ts';

/** What an interface makes of a router's announcement: the subnet, and its own hardware address. */
export function deriveIpv6(subnet: string | undefined, hwaddr: string): string | undefined {
  if (subnet?.endsWith('/64') !== true) return undefined;
  const [address] = ipaddr.IPv6.parseCIDR(subnet);
  return canonicalIp(new ipaddr.IPv6([...address.parts.slice(0, 4), ...interfaceId(hwaddr)]).toString());
}

export function linkLocalAddress(hwaddr: string): string {
  return canonicalIp(new ipaddr.IPv6([0xfe80, 0, 0, 0, ...interfaceId(hwaddr)]).toString());
}

/** EUI-64: the hardware address with a mark in the middle, and one bit turned over. */
function interfaceId(hwaddr: string): readonly number[] {
  const [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0] = hwaddr
    .split(':')
    .map((part) => Number.parseInt(part, 16));
  return [((a ^ 2) << 8) | b, (c << 8) | 0xff, 0xfe00 | d, (e << 8) | f];
}

/** Whether the address is one that some NIC would make for itself. */
export function isDerivedIpv6(address: string): boolean {
  const bytes = ipaddr.IPv6.parse(address).toByteArray();
  return bytes[11] === 0xff && bytes[12] === 0xfe;
}
