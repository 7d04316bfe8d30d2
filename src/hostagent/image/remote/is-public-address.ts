import ipaddr from 'ipaddr.js';

// This address is in a public range, but on Azure VMs it is the host's agent.
const strangers: readonly string[] = ['168.63.129.16'];
/** The range from which all global IPv6 addresses have been allocated. */
const globalIpv6 = ipaddr.IPv6.parseCIDR('2000::/3');

/** Whether an address is on the public Internet: not loopback, private or reserved, and not a mapping of such an address. */
export function isPublicAddress(text: string): boolean {
  if (!ipaddr.isValid(text)) return false;
  // An IPv4-mapped IPv6 address is classified as IPv4.
  const address = ipaddr.process(text);
  const isGlobal = address instanceof ipaddr.IPv4 || address.match(globalIpv6);
  return isGlobal && address.range() === 'unicast' && !strangers.includes(address.toString());
}
