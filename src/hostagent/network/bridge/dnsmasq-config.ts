import ipaddr from 'ipaddr.js';
import { formatIpv4, allocatableRanges } from '../../../base/net/ipv4-ranges.ts';
import { canonicalSubnet, hostOfCidr } from '../../../base/net/subnets.ts';
import type { Ipv4Spec, Ipv6Spec, NetworkSpec } from '../driver.ts';
import type { NicAddresses } from './address-allocator.ts';

export const leasesFile = 'dnsmasq.leases';
export const pidFile = 'dnsmasq.pid';
/** One file per NIC, with its addresses. */
export const hostsDirectory = 'hosts';
/** One file per NIC, with its DNS names. */
export const namesDirectory = 'names';
/** One file per NIC, with its search domains. The first is that of its namespace. */
export const domainsDirectory = 'domains';

/** Returns undefined if the network has no subnet. dnsmasq reads none of the host's own configuration. */
export function buildDnsmasqConfig(spec: NetworkSpec, directory: string): string | undefined {
  const { ipv4, ipv6, dns } = spec;
  if (ipv4 === undefined && ipv6 === undefined) return undefined;
  const lines = [
    `interface=${spec.interface}`,
    'except-interface=lo',
    'bind-interfaces',
    `pid-file=${directory}/${pidFile}`,
    `dhcp-leasefile=${directory}/${leasesFile}`,
    `dhcp-hostsdir=${directory}/${hostsDirectory}`,
    `dhcp-optsdir=${directory}/${domainsDirectory}`,
    `hostsdir=${directory}/${namesDirectory}`,
    'no-hosts',
    'no-ping', // the subnet's only DHCP server knows its leases, and a ping costs three seconds per lease
    'dhcp-authoritative',
    'dhcp-rapid-commit',
    'dhcp-ignore-clid', // with a new client ID in each request, an instance could lease all addresses
    'quiet-dhcp',
    'quiet-dhcp6',
    'quiet-ra',
    `domain=${dns.domain}`,
    `local=/${dns.domain}/`,
    'bogus-priv',
    'dhcp-ignore-names', // an instance could claim another's name
    ...(ipv4?.hasDhcp === true ? ipv4Lines(ipv4) : []),
    ...(ipv6?.hasDhcp === true ? ipv6Lines(ipv6) : []),
    // Sent even to clients that do not request it, because larger frames would be dropped silently.
    ...(spec.mtu === 1_500 ? [] : [`dhcp-option-force=option:mtu,${spec.mtu}`]),
    ...(spec.rawDnsmasq ?? []),
    // dnsmasq listens on the addresses that existed at its start. This comment makes it restart when they change.
    `# ${[spec.hwaddr, ipv4?.address, ipv4?.nodeAddress, ipv6?.address, ipv6?.nodeAddress].join(' ').trim()}`,
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function ipv4Lines(ipv4: Ipv4Spec): readonly string[] {
  const { address, dhcpExpirySeconds, nodeAddress } = ipv4;
  const gateway = hostOfCidr(address);
  const mask = maskOf(address);
  if (nodeAddress === undefined) {
    return allocatableRanges(ipv4).map(
      ({ first, last }) => `dhcp-range=${formatIpv4(first)},${formatIpv4(last)},${mask},${dhcpExpirySeconds}`,
    );
  }
  return [
    // DHCP serves only static leases: a dynamic one could be an address that the cluster has allocated on another member.
    `dhcp-range=${gateway},static,${mask},${dhcpExpirySeconds}`,
    `dhcp-option=option:router,${gateway}`,
    `dhcp-option=option:dns-server,${gateway}`,
  ];
}

function ipv6Lines({ address, isStateful }: Ipv6Spec): readonly string[] {
  const [prefix = '', bits = ''] = canonicalSubnet(address).split('/');
  // SLAAC works only in a /64, and dnsmasq does not serve a larger subnet.
  if (Number(bits) < 64 || (bits !== '64' && isStateful !== true)) return [];
  return [
    'enable-ra',
    `dhcp-range=${prefix},${isStateful === true ? 'static' : 'ra-stateless'},${bits},3600`,
    `dhcp-option=option6:dns-server,[${hostOfCidr(address)}]`,
  ];
}

export function buildDomainLines(tag: string, domains: readonly string[]): string {
  const [own] = domains;
  if (own === undefined) return '';
  const options = [
    `option:domain-name,${own}`,
    ...['option', 'option6'].map((kind) => `${kind}:domain-search,${domains.join(',')}`),
  ];
  return options.map((option) => `tag:${tag},${option}\n`).join('');
}

function maskOf(cidr: string): string {
  const [, bits] = ipaddr.IPv4.parseCIDR(cidr);
  return ipaddr.IPv4.subnetMaskFromPrefixLength(bits).toString();
}

/** Returns a NIC's dhcp-host line. dnsmasq detects new files by itself. */
export function buildHostLine({ hwaddr, ipv4Address, ipv6Addresses }: NicAddresses, tag?: string): string {
  const parts = [
    hwaddr,
    ...(tag === undefined ? [] : [`set:${tag}`]),
    ...(ipv4Address === undefined ? [] : [ipv4Address]),
    ...ipv6Addresses.map((address) => `[${address}]`),
  ];
  return `${parts.join(',')}\n`;
}

/** The inverse of `buildHostLine`. Returns undefined for a malformed line. */
export function parseHostLine(line: string): NicAddresses | undefined {
  const [hwaddr = '', ...parts] = line.trim().split(',');
  if (!/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(hwaddr)) return undefined;
  const ipv4Address = parts.find((part) => /^[\d.]+$/.test(part));
  const ipv6Addresses = parts.filter((part) => part.startsWith('[')).map((part) => part.slice(1, -1));
  return { hwaddr, ...(ipv4Address === undefined ? {} : { ipv4Address }), ipv6Addresses };
}

export function buildNameLines({ ipv4Address, ipv6Addresses }: NicAddresses, name: string): string {
  const addresses = [...(ipv4Address === undefined ? [] : [ipv4Address]), ...ipv6Addresses];
  return addresses.map((address) => `${address} ${name}\n`).join('');
}

/** Parses the lease file, whose fields are the expiry, MAC address, IP address, name and client ID. */
export function parseLeases(text: string): ReadonlyMap<string, string> {
  const lines = text.split('\n').map((line) => /^\d+ ((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) ([\d.]+) /.exec(line));
  return new Map(
    lines.filter((match) => match !== null).map(([, hwaddr = '', address = '']) => [hwaddr, address]),
  );
}
