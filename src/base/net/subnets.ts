import ipaddr from 'ipaddr.js';
import { canonicalIp } from './canonical-ip.ts';

/** Each is a subnet or a single address. What is neither contains nothing, and lies in nothing. */
export function containsSubnet(outer: string, inner: string): boolean {
  const [wide, narrow] = [outer, inner].map(parse);
  if (wide === undefined || narrow === undefined) return false;
  return wide[0].kind() === narrow[0].kind() && wide[1] <= narrow[1] && narrow[0].match(wide);
}

export function overlaps(one: string, other: string): boolean {
  return containsSubnet(one, other) || containsSubnet(other, one);
}

/** Without the bits of a host, which the kernel refuses in a route. */
export function canonicalSubnet(subnet: string): string {
  const family = subnet.includes(':') ? ipaddr.IPv6 : ipaddr.IPv4;
  return `${family.networkAddressFromCIDR(subnet).toString()}/${ipaddr.parseCIDR(subnet)[1]}`;
}

/** `10.5.0.1` of `10.5.0.1/24`. */
export function hostOfCidr(cidr: string): string {
  return canonicalIp(cidr.replace(/\/\d+$/, ''));
}

function parse(text: string): ReturnType<typeof ipaddr.parseCIDR> | undefined {
  const subnet = text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`;
  return ipaddr.isValidCIDR(subnet) ? ipaddr.parseCIDR(subnet) : undefined;
}
