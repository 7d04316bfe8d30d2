import type { Network } from '../../api/generated/network.ts';
import { formatIpv4, isInRanges, parseRange, usableRange } from '../../base/net/ipv4-ranges.ts';
import { hostOfCidr } from '../../base/net/subnets.ts';

/** Returns what in the spec does not fit this IPv4 subnet. The schema cannot check that: the subnet may be chosen later. */
export function findMisfit({ spec }: Network, subnet: string): string | undefined {
  const usable = usableRange(subnet);
  if (!isInRanges([usable], hostOfCidr(subnet))) {
    const example = subnet.replace(/^[^/]+/, formatIpv4(usable.first));
    return `spec.ipv4.address names the gateway, which cannot be the first or last address of its subnet; write ${example}`;
  }
  const fields = { 'ipv4.dhcpRanges': spec.ipv4?.dhcpRanges, 'uplink.ovnRanges': spec.uplink?.ovnRanges };
  for (const [field, ranges = []] of Object.entries(fields)) {
    const stray = ranges.find((range) => {
      const { first, last } = parseRange(range);
      return first > last || first < usable.first - 1 || last > usable.last + 1;
    });
    if (stray !== undefined)
      return `${stray} of spec.${field} is not a range within the subnet ${subnet}; write FIRST-LAST, both in the subnet`;
  }
  return undefined;
}
