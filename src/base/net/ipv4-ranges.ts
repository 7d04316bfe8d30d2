import { createHash } from 'node:crypto';
import { isIPv4 } from 'node:net';
import ipaddr from 'ipaddr.js';

/** First and last address, as numbers. */
export interface Ipv4Range {
  readonly first: number;
  readonly last: number;
}

/** Returns the ranges to allocate from: the DHCP ranges if any, else the subnet without its first and last address. */
export function allocatableRanges(ipv4: {
  readonly address: string;
  readonly dhcpRanges: readonly string[];
}) {
  const usable = usableRange(ipv4.address);
  if (ipv4.dhcpRanges.length === 0) return [usable];
  return ipv4.dhcpRanges
    .map(parseRange)
    .map(({ first, last }) => ({ first: Math.max(first, usable.first), last: Math.min(last, usable.last) }))
    .filter(({ first, last }) => first <= last);
}

export function isInRanges(ranges: readonly Ipv4Range[], address: string): boolean {
  if (!isIPv4(address)) return false;
  const value = parseIpv4(address);
  return ranges.some(({ first, last }) => first <= value && value <= last);
}

export function countRanges(ranges: readonly Ipv4Range[]): number {
  return ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

/** Yields each address once, from a start that depends on the seed, so that a released address is not reused at once. */
export function* walkRanges(ranges: readonly Ipv4Range[], seed: string): Generator<string, undefined> {
  const count = countRanges(ranges);
  const start = createHash('sha256').update(seed).digest().readUInt32BE();
  for (let step = 0; step < count; step += 1) yield pick(ranges, (start + step) % count);
}

export function* walkRangesDown(ranges: readonly Ipv4Range[]): Generator<string, undefined> {
  for (let index = countRanges(ranges) - 1; index >= 0; index -= 1) yield pick(ranges, index);
}

function pick(ranges: readonly Ipv4Range[], index: number): string {
  let left = index;
  for (const { first, last } of ranges) {
    if (left <= last - first) return formatIpv4(first + left);
    left -= last - first + 1;
  }
  return '';
}

/** All addresses of the subnet that a host may have. */
export function usableRange(cidr: string): Ipv4Range {
  const [address, bits] = ipaddr.IPv4.parseCIDR(cidr);
  const size = 2 ** (32 - bits);
  const first = Math.floor(toNumber(address) / size) * size;
  return { first: first + 1, last: first + size - 2 };
}

export function parseRange(text: string): Ipv4Range {
  const [first = '', last = ''] = text.split('-');
  return { first: parseIpv4(first), last: parseIpv4(last) };
}

export function parseIpv4(text: string): number {
  return toNumber(ipaddr.IPv4.parse(text));
}

export function formatIpv4(value: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join('.');
}

function toNumber({ octets }: ipaddr.IPv4): number {
  return octets.reduce((sum, octet) => sum * 256 + octet, 0);
}
