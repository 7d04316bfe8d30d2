import { isIPv4 } from 'node:net';

export const ipv4SubnetForm =
  'a gateway address in CIDR notation from /8 to /30, such as 10.20.30.1/24, or auto, or none';

/** What a Network takes as its `ipv4.address`; undefined for all else, which the cluster would refuse once it is there. */
export function readIPv4Subnet(text: string): string | undefined {
  if (text === 'auto' || text === 'none') return text;
  const [address = '', prefix = '', ...rest] = text.split('/');
  return rest.length === 0 && isIPv4(address) && /^([89]|[12]\d|30)$/.test(prefix) ? text : undefined;
}
