import { isIPv4 } from 'node:net';
import { parseIpv4, usableRange, type Ipv4Range } from '../../base/net/ipv4-ranges.ts';

export const fanSubnet = '240.0.0.1/8';

/**
 * Returns the block of 256 addresses derived from the member's address, whose last bits move up by one octet: 10.20.3.7 gets
 * 240.3.7.0/24. The block is only a preference for allocation, because an instance keeps its address when it moves.
 */
export function findFanBlock(subnet: string, memberAddress: string | undefined): Ipv4Range | undefined {
  if (memberAddress === undefined || !isIPv4(memberAddress)) return undefined;
  const { first, last } = usableRange(subnet);
  const blocks = Math.floor((last - first + 3) / 256);
  if (blocks === 0) return undefined;
  const start = first - 1 + (parseIpv4(memberAddress) % blocks) * 256;
  return { first: start + 1, last: start + 254 };
}
