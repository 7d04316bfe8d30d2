import { createHash } from 'node:crypto';
import ipaddr from 'ipaddr.js';
import { formatIpv4, type Ipv4Range } from '../../base/net/ipv4-ranges.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/**
 * Returns the gateway of a free subnet of `10.0.0.0/8` in CIDR form, or undefined if all are taken. The start of the search
 * depends only on the seed, so that a recreated network gets its subnet back.
 */
export function chooseIpv4Subnet(
  seed: string,
  taken: readonly string[],
  prefixBits = 24,
): string | undefined {
  const subnetCount = 2 ** (prefixBits - 8);
  const start = createHash('sha256').update(seed).digest().readUInt16BE(0);
  const ranges = taken.flatMap(parseIpv4Range);
  for (let step = 0; step < subnetCount; step += 1) {
    const index = (start + step) % subnetCount;
    const first = 10 * 2 ** 24 + index * 2 ** (32 - prefixBits);
    const last = first + 2 ** (32 - prefixBits) - 1;
    if (ranges.every((range) => range.last < first || range.first > last)) {
      return `${formatIpv4(first + 1)}/${prefixBits}`;
    }
  }
  return undefined;
}

/** Returns the gateway of a unique local `/64`. With 48 bits from the seed, no search for a free one is needed. */
export function chooseIpv6Subnet(seed: string): string {
  const digest = sha256Hex(seed);
  return `fd42:${digest.slice(0, 4)}:${digest.slice(4, 8)}:${digest.slice(8, 12)}::1/64`;
}

function parseIpv4Range(cidr: string): readonly Ipv4Range[] {
  if (!ipaddr.IPv4.isValidCIDR(cidr)) return [];
  const [address, bits] = ipaddr.IPv4.parseCIDR(cidr);
  const value = address.octets.reduce((sum, octet) => sum * 256 + octet, 0);
  const size = 2 ** (32 - bits);
  const first = Math.floor(value / size) * size;
  return [{ first, last: first + size - 1 }];
}
