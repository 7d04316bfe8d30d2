import { canonicalIp } from '../../../base/net/canonical-ip.ts';
import { containsSubnet, hostOfCidr } from '../../../base/net/subnets.ts';
import { HostError } from '../../exec/host-error.ts';
import type { Ipv4Spec, NetworkHost, NetworkSpec } from '../driver.ts';
import { deriveSlaacAddress } from '../../../base/net/eui64.ts';
import {
  countRanges,
  formatIpv4,
  isInRanges,
  allocatableRanges,
  parseIpv4,
  usableRange,
  walkRanges,
} from '../../../base/net/ipv4-ranges.ts';

/** The addresses that one interface holds exclusively on its network. */
export interface NicAddresses {
  readonly hwaddr: string;
  readonly ipv4Address?: string;
  readonly ipv6Addresses: readonly string[];
}

/** DHCP leases by MAC address, including those of clients that are not instances. */
export type Leases = ReadonlyMap<string, string>;

/**
 * The address assignments of one network on this host. The first holder keeps an address, even if another NIC
 * reserves it later. All methods are synchronous, so that concurrent callers cannot get the same address.
 */
export class AddressAllocator {
  readonly #seats = new Map<string, NicAddresses>();
  /** Maps each MAC and IP address to the ID of its holder. */
  readonly #holders = new Map<string, string>();
  /** The IDs of the NICs that have `isRefused` set. */
  readonly #refused = new Set<string>();

  constructor(seats: Iterable<readonly [id: string, seat: NicAddresses]>) {
    for (const [id, seat] of seats) this.#put(id, seat);
  }

  get(id: string): NicAddresses | undefined {
    return this.#seats.get(id);
  }

  /**
   * Returns the ID of another NIC that uses this NIC's MAC address although the cluster has refused it that address. The other
   * NIC must give the address up.
   */
  findUsurper({ hwaddr, isRefused }: NetworkHost): string | undefined {
    const holder = this.#holders.get(hwaddr.toLowerCase());
    return isRefused !== true && holder !== undefined && this.#refused.has(holder) ? holder : undefined;
  }

  noteRefusal({ id, isRefused }: NetworkHost): void {
    if (isRefused === true) this.#refused.add(id);
    else this.#refused.delete(id);
  }

  /** Throws `InUse` if another NIC has a requested address, and `NoSpace` if no address is free. */
  take(spec: NetworkSpec, host: NetworkHost, leases: Leases): NicAddresses {
    const hwaddr = host.hwaddr.toLowerCase();
    if (host.ipv6Address !== undefined) refuseForeignIpv6(spec, canonicalIp(host.ipv6Address));
    const ipv6Addresses = listIpv6(spec, hwaddr, host.ipv6Address);
    for (const address of [hwaddr, ...ipv6Addresses]) this.#refuseTaken(spec, host.id, address);
    const ipv4Address = this.#chooseIpv4(spec, host, leases);
    const seat: NicAddresses = {
      hwaddr,
      ...(ipv4Address === undefined ? {} : { ipv4Address }),
      ipv6Addresses,
    };
    this.release(host.id);
    this.#put(host.id, seat);
    return seat;
  }

  release(id: string): void {
    const seat = this.#seats.get(id);
    if (seat === undefined) return;
    this.#seats.delete(id);
    for (const address of addressesOf(seat)) {
      if (this.#holders.get(address) === id) this.#holders.delete(address);
    }
  }

  #put(id: string, seat: NicAddresses): void {
    this.#seats.set(id, seat);
    for (const address of addressesOf(seat)) {
      if (!this.#holders.has(address)) this.#holders.set(address, id);
    }
  }

  #chooseIpv4(spec: NetworkSpec, host: NetworkHost, leases: Leases): string | undefined {
    const { ipv4Address: reserved } = host;
    if (reserved !== undefined) {
      if (spec.ipv4 !== undefined) refuseOutside(spec.name, spec.ipv4.address, reserved);
      this.#refuseTaken(spec, host.id, reserved);
      if (isForRouters(spec.ipv4, reserved))
        throw new HostError(
          'InUse',
          `reserving address ${reserved} on network ${spec.name}: it is in spec.uplink.ovnRanges; choose another`,
        );
      return reserved;
    }
    if (spec.ipv4?.hasDhcp !== true) return undefined;
    // The NIC keeps its assigned address, or a lease from before addresses were recorded, because it may be using it.
    const known = [this.#seats.get(host.id)?.ipv4Address, leases.get(host.hwaddr)];
    const free = known.find((address) => address !== undefined && this.#canLend(spec.ipv4, host.id, address));
    return free ?? this.#lend(spec, spec.ipv4, host.id, leases);
  }

  #canLend(ipv4: Ipv4Spec | undefined, id: string, address: string): boolean {
    if (ipv4 === undefined || address === hostOfCidr(ipv4.address) || isForRouters(ipv4, address))
      return false;
    return isInRanges(allocatableRanges(ipv4), address) && (this.#holders.get(address) ?? id) === id;
  }

  #lend({ name }: NetworkSpec, ipv4: Ipv4Spec, id: string, leases: Leases): string {
    const ranges = allocatableRanges(ipv4);
    const lent = new Set(leases.values());
    const free = walkRanges(ranges, id).find((one) => !lent.has(one) && this.#canLend(ipv4, id, one));
    if (free !== undefined) return free;
    throw new HostError(
      'NoSpace',
      `choosing an address on network ${name}: all ${countRanges(ranges)} are in use on this member; ${ipv4.dhcpRanges.length > 0 ? 'widen ipv4.dhcp.ranges' : 'use a larger subnet'}`,
    );
  }

  #refuseTaken({ name, hwaddr, ipv4, ipv6 }: NetworkSpec, id: string, address: string): void {
    const gateway = [hwaddr, ipv4 && hostOfCidr(ipv4.address), ipv6 && hostOfCidr(ipv6.address)];
    const holder = this.#holders.get(address);
    if (!gateway.includes(address) && (holder ?? id) === id) return;
    const whose = gateway.includes(address)
      ? 'it is the gateway’s'
      : 'another instance on this member has it';
    throw new HostError('InUse', `reserving address ${address} on network ${name}: ${whose}; choose another`);
  }
}

export function addressesOf({ hwaddr, ipv4Address, ipv6Addresses }: NicAddresses): readonly string[] {
  return [hwaddr, ...(ipv4Address === undefined ? [] : [ipv4Address]), ...ipv6Addresses];
}

/** Unless DHCPv6 assigns the addresses, a NIC also configures one by SLAAC, regardless of any reservation. */
function listIpv6({ ipv6 }: NetworkSpec, hwaddr: string, reserved: string | undefined): readonly string[] {
  const isHandedOut = reserved !== undefined && ipv6?.isStateful === true;
  const found = [
    reserved && canonicalIp(reserved),
    isHandedOut ? undefined : deriveSlaacAddress(ipv6?.address, hwaddr),
  ];
  return [...new Set(found.filter((address) => address !== undefined))];
}

/** A NIC may use any address that it reserves, and ownership is not tracked outside the subnet or for link-local addresses. */
function refuseForeignIpv6({ name, ipv6 }: NetworkSpec, address: string): void {
  const isLinkLocal = containsSubnet('fe80::/10', address);
  if (!isLinkLocal && (ipv6 === undefined || containsSubnet(ipv6.address, address))) return;
  const why = isLinkLocal
    ? 'a link-local address is derived from the MAC address'
    : `it has ${ipv6?.address ?? ''}`;
  throw new HostError('InUse', `reserving address ${address} on network ${name}: ${why}`);
}

function isForRouters(ipv4: Ipv4Spec | undefined, address: string): boolean {
  const { address: subnet = '', ovnRanges: dhcpRanges = [] } = ipv4 ?? {};
  return dhcpRanges.length > 0 && isInRanges(allocatableRanges({ address: subnet, dhcpRanges }), address);
}

function refuseOutside(network: string, subnet: string, address: string): void {
  const { first, last } = usableRange(subnet);
  const value = parseIpv4(address);
  if (first <= value && value <= last) return;
  const between = `${formatIpv4(first)} to ${formatIpv4(last)}`;
  throw new HostError('InUse', `reserving address ${address} on network ${network}: it has ${between}`);
}
