import { isIPv6, SocketAddress } from 'node:net';

/** Returns the canonical form that the host itself prints, without a zone. An IPv6 address has many spellings. */
export function canonicalIp(text: string): string {
  if (!isIPv6(text)) return text;
  // Node cuts off a long address that has a zone, and then fails to parse it.
  return new SocketAddress({ address: text.replace(/%.*/, ''), family: 'ipv6' }).address;
}
