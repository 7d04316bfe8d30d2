import ipaddr from 'ipaddr.js';
import { canonicalIp } from './canonical-ip.ts';

/** Each argument is a subnet or a single address. Returns false if either is invalid. */
export function containsSubnet(outer: string, inner: string): boolean {
  const [wide, narrow] = [outer, inner].map(parse);
  if (wide === undefined || narrow === undefined) return false;
  return wide[0].kind() === narrow[0].kind() && wide[1] <= narrow[1] && narrow[0].match(wide);
}

export function overlaps(one: string, other: string): boolean {
  return containsSubnet(one, other) || containsSubnet(other, one);
}

/** Clears the host bits, which the kernel rejects in a route. */
export function canonicalSubnet(subnet: string): string {
  const family = subnet.includes(':') ? ipaddr.IPv6 : ipaddr.IPv4;
  return `${family.networkAddressFromCIDR(subnet).toString()}/${ipaddr.parseCIDR(subnet)[1]}`;
}

/** Returns `10.5.0.1` for `10.5.0.1/24`. */
export function hostOfCidr(cidr: string): string {
  return canonicalIp(cidr.replace(/\/\d+$/, ''));
}

function parse(text: string): ReturnType<typeof ipaddr.parseCIDR> | undefined {
  const subnet = text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`;
  return ipaddr.isValidCIDR(subnet) ? ipaddr.parseCIDR(subnet) : undefined;
}
