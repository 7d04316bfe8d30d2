import { isIPv4 } from 'node:net';

export const ipv4SubnetForm =
  'a gateway address in CIDR notation from /8 to /30, such as 10.20.30.1/24, or auto, or none';

/** Returns the text if it is valid as a Network's `ipv4.address`, otherwise undefined. Needs no running cluster. */
export function readIPv4Subnet(text: string): string | undefined {
  if (text === 'auto' || text === 'none') return text;
  const [address = '', prefix = '', ...rest] = text.split('/');
  return rest.length === 0 && isIPv4(address) && /^([89]|[12]\d|30)$/.test(prefix) ? text : undefined;
}
