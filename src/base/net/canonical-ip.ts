import { isIPv6, SocketAddress } from 'node:net';

/** Returns the canonical form that the host itself prints. An IPv6 address has many spellings. */
export function canonicalIp(address: string): string {
  return isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address;
}
