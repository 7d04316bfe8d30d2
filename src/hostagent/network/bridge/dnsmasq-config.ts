import ipaddr from 'ipaddr.js';
import { formatIpv4, lendableRanges } from '../../../base/net/ipv4-ranges.ts';
import { canonicalSubnet, hostOfCidr } from '../../../base/net/subnets.ts';
import type { Ipv4Spec, Ipv6Spec, NetworkSpec } from '../driver.ts';
import type { Seat } from './address-book.ts';

export const leasesFile = 'dnsmasq.leases';
export const pidFile = 'dnsmasq.pid';
/** Of each interface its addresses. */
export const hostsDirectory = 'hosts';
/** Of each interface its names. */
export const namesDirectory = 'names';
/** Of each interface the domain in which it looks first: that of its namespace. */
export const domainsDirectory = 'domains';

/** Undefined when there is no address to serve. Nothing of the host's own set-up is read. */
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
    'no-ping', // the only server of this subnet knows what it has lent; asking costs three seconds a lease
    'dhcp-authoritative',
    'dhcp-rapid-commit',
    'dhcp-ignore-clid', // with an invented one for each request, an instance would be lent all addresses
    'quiet-dhcp',
    'quiet-dhcp6',
    'quiet-ra',
    `domain=${dns.domain}`,
    `local=/${dns.domain}/`,
    'bogus-priv',
    'dhcp-ignore-names', // an instance could tell another's
    ...(ipv4?.hasDhcp === true ? ipv4Lines(ipv4) : []),
    ...(ipv6?.hasDhcp === true ? ipv6Lines(ipv6) : []),
    // Also to who does not ask: larger frames would be lost without a word.
    ...(spec.mtu === 1_500 ? [] : [`dhcp-option-force=option:mtu,${spec.mtu}`]),
    ...(spec.rawDnsmasq ?? []),
    // It listens on the addresses that there were at its start, and is restarted when this text changes.
    `# ${[spec.hwaddr, ipv4?.address, ipv4?.nodeAddress, ipv6?.address, ipv6?.nodeAddress].join(' ').trim()}`,
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function ipv4Lines(ipv4: Ipv4Spec): readonly string[] {
  const { address, dhcpExpirySeconds, nodeAddress } = ipv4;
  const [gateway, mask] = [hostOfCidr(address), maskOf(address)];
  if (nodeAddress === undefined) {
    return lendableRanges(ipv4).map(
      ({ first, last }) => `dhcp-range=${formatIpv4(first)},${formatIpv4(last)},${mask},${dhcpExpirySeconds}`,
    );
  }
  return [
    // It lends nothing by itself: that could be an address which the cluster has given out on another member.
    `dhcp-range=${gateway},static,${mask},${dhcpExpirySeconds}`,
    `dhcp-option=option:router,${gateway}`,
    `dhcp-option=option:dns-server,${gateway}`,
  ];
}

function ipv6Lines({ address, isStateful }: Ipv6Spec): readonly string[] {
  const [prefix = '', bits = ''] = canonicalSubnet(address).split('/');
  // NICs make addresses of their own only in a /64, and dnsmasq serves no larger subnet.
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

/** What dnsmasq reads of one interface; it notices new files by itself. */
export function buildHostLine({ hwaddr, ipv4Address, ipv6Addresses }: Seat, tag?: string): string {
  const parts = [
    hwaddr,
    ...(tag === undefined ? [] : [`set:${tag}`]),
    ...(ipv4Address === undefined ? [] : [ipv4Address]),
    ...ipv6Addresses.map((address) => `[${address}]`),
  ];
  return `${parts.join(',')}\n`;
}

/** The way back from `buildHostLine`; undefined for what is not of that form. */
export function parseHostLine(line: string): Seat | undefined {
  const [hwaddr = '', ...parts] = line.trim().split(',');
  if (!/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(hwaddr)) return undefined;
  const ipv4Address = parts.find((part) => /^[\d.]+$/.test(part));
  const ipv6Addresses = parts.filter((part) => part.startsWith('[')).map((part) => part.slice(1, -1));
  return { hwaddr, ...(ipv4Address === undefined ? {} : { ipv4Address }), ipv6Addresses };
}

export function buildNameLines({ ipv4Address, ipv6Addresses }: Seat, name: string): string {
  const addresses = [...(ipv4Address === undefined ? [] : [ipv4Address]), ...ipv6Addresses];
  return addresses.map((address) => `${address} ${name}\n`).join('');
}

/** Reads the file of leases: when it ends, hardware address, address, name, client. */
export function parseLeases(text: string): ReadonlyMap<string, string> {
  const lines = text.split('\n').map((line) => /^\d+ ((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) ([\d.]+) /.exec(line));
  return new Map(
    lines.filter((match) => match !== null).map(([, hwaddr = '', address = '']) => [hwaddr, address]),
  );
}
