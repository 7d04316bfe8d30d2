import ipaddr from 'ipaddr.js';

/** Returns the DNS name of an IP address's PTR record. */
export function reverseNameOf(address: string): string {
  const bytes = ipaddr.parse(address).toByteArray().toReversed();
  if (bytes.length === 4) return `${bytes.join('.')}.in-addr.arpa`;
  return `${bytes.flatMap((byte) => [byte & 15, byte >> 4].map((half) => half.toString(16))).join('.')}.ip6.arpa`;
}
