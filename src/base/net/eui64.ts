import ipaddr from 'ipaddr.js';
import { canonicalIp } from './canonical-ip.ts';

/** Returns the SLAAC address that an interface derives from the subnet and its MAC address. Undefined unless it is a /64. */
export function deriveSlaacAddress(subnet: string | undefined, hwaddr: string): string | undefined {
  if (subnet?.endsWith('/64') !== true) return undefined;
  const [address] = ipaddr.IPv6.parseCIDR(subnet);
  return canonicalIp(new ipaddr.IPv6([...address.parts.slice(0, 4), ...interfaceId(hwaddr)]).toString());
}

export function linkLocalAddress(hwaddr: string): string {
  return canonicalIp(new ipaddr.IPv6([0xfe80, 0, 0, 0, ...interfaceId(hwaddr)]).toString());
}

/** EUI-64: the MAC address with ff:fe in the middle and the universal/local bit inverted. */
function interfaceId(hwaddr: string): readonly number[] {
  const [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0] = hwaddr
    .split(':')
    .map((part) => Number.parseInt(part, 16));
  return [((a ^ 2) << 8) | b, (c << 8) | 0xff, 0xfe00 | d, (e << 8) | f];
}

/** Whether the address has the EUI-64 form, so that some NIC could derive it by SLAAC. */
export function isDerivedIpv6(address: string): boolean {
  const bytes = ipaddr.IPv6.parse(address).toByteArray();
  return bytes[11] === 0xff && bytes[12] === 0xfe;
}
