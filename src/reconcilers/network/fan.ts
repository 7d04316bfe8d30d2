import { isIPv4 } from 'node:net';
import { parseIpv4, usableRange, type Ipv4Range } from '../../base/net/ipv4-ranges.ts';

export const fanSubnet = '240.0.0.1/8';

/**
 * The 256 addresses that follow from the member's own: its last bits move up by one octet, so that 10.20.3.7 has 240.3.7.0/24.
 * They are where it looks first and no more than that, since an instance takes its address along.
 */
export function findFanBlock(subnet: string, memberAddress: string | undefined): Ipv4Range | undefined {
  if (memberAddress === undefined || !isIPv4(memberAddress)) return undefined;
  const { first, last } = usableRange(subnet);
  const blocks = Math.floor((last - first + 3) / 256);
  if (blocks === 0) return undefined;
  const start = first - 1 + (parseIpv4(memberAddress) % blocks) * 256;
  return { first: start + 1, last: start + 254 };
}
