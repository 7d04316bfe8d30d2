import { networkSettings } from '../../api/defaults.ts';
import type { Network } from '../../api/generated/network.ts';
import { spansMembers } from '../../api/network/network.ts';
import { containsSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import type { Draft } from '../draft.ts';
import { blocked, type Outcome, type Step } from '../step.ts';
import { chooseIpv4Subnet, chooseIpv6Subnet } from './choose-subnet.ts';
import { fanSubnet } from './fan.ts';
import { buildClaim, subnetClaimsOf, findConflict, type SubnetClaim } from './subnet-claims.ts';
import { formatIpv4, isInRanges, parseRange, usableRange } from '../../base/net/ipv4-ranges.ts';

export interface AllocationDeps {
  readonly listNetworks: () => readonly Network[];
  /** Returns the subnets that the members' hosts use, which must not be allocated. */
  readonly listForeignSubnets: () => readonly string[];
  /** Returns the members' own addresses. */
  readonly listHostAddresses: () => readonly string[];
}

/** Allocates a network's subnets, which must not overlap another network's. With `auto`, it keeps those that it has. */
export const subnetAllocationStep: Step<Draft<Network>, AllocationDeps> = {
  condition: 'Allocated',
  run: allocateSubnets,
};

export function allocateSubnets(draft: Draft<Network>, deps: AllocationDeps): Outcome {
  const { metadata, status } = draft;
  const others = deps
    .listNetworks()
    .flatMap((one) => (one.metadata.name === metadata.name ? [] : subnetClaimsOf(one)));
  releaseLostSubnets(draft, others, deps);
  const ipv4 = chooseIpv4(draft, others, deps);
  const ipv6 = chooseIpv6(draft);
  if (ipv4 === undefined) return exhausted;
  const refusal =
    refuseIncompatible(draft, ipv4) ??
    (status.ipv4Address === ipv4 ? undefined : refuse(draft, 'ipv4', ipv4, others, deps)) ??
    (status.ipv6Address === ipv6 ? undefined : refuse(draft, 'ipv6', ipv6, others, deps));
  if (refusal !== undefined) return refusal;
  status.ipv4Address = isNone(ipv4) ? undefined : ipv4;
  status.ipv6Address = isNone(ipv6) ? undefined : ipv6;
  const addresses = [status.ipv4Address, status.ipv6Address].filter((address) => address !== undefined);
  return { kind: 'settled', message: addresses.join(', ') };
}

/**
 * Releases a subnet that another network has won. Two networks can get the same subnet if both are reconciled before
 * either write is seen.
 */
function releaseLostSubnets(
  draft: Draft<Network>,
  others: readonly SubnetClaim[],
  deps: AllocationDeps,
): void {
  for (const field of ['ipv4Address', 'ipv6Address'] as const) {
    const subnet = draft.status[field];
    if (subnet === undefined) continue;
    if (findRivalOf(buildClaim(draft, subnet, true), others, deps) !== undefined)
      draft.status[field] = undefined;
  }
}

function chooseIpv4(
  draft: Draft<Network>,
  others: readonly SubnetClaim[],
  deps: Pick<AllocationDeps, 'listForeignSubnets'>,
): string | undefined {
  const { bridge, ipv4 } = networkSettings(draft);
  if (ipv4.address !== 'auto') return ipv4.address;
  if (draft.status.ipv4Address !== undefined) return draft.status.ipv4Address;
  if (bridge.mode === 'fan') return fanSubnet;
  const taken = [...others.map(({ subnet }) => subnet), ...deps.listForeignSubnets()];
  // A network that spans members gets a larger subnet, which has to hold the instances of all of them.
  return chooseIpv4Subnet(seedOf(draft), taken, spansMembers(draft) ? 20 : 24);
}

/** Whether the network has another automatic subnet than a recreated one would get first. */
export function hasDisplacedSubnet(network: Network): boolean {
  const fresh = { ...network, status: {} };
  const { ipv4Address, ipv6Address } = network.status ?? {};
  const { ipv4, ipv6 } = networkSettings(network);
  return (
    (ipv4.address === 'auto' &&
      ipv4Address !== undefined &&
      ipv4Address !== chooseIpv4(fresh, [], { listForeignSubnets: () => [] })) ||
    (ipv6.address === 'auto' && ipv6Address !== undefined && ipv6Address !== chooseIpv6(fresh))
  );
}

function chooseIpv6(draft: Draft<Network>): string {
  const { address } = networkSettings(draft).ipv6;
  return address === 'auto' ? (draft.status.ipv6Address ?? chooseIpv6Subnet(seedOf(draft))) : address;
}

const exhausted: Outcome = {
  kind: 'blocked',
  reason: 'NoFreeSubnet',
  message: 'no subnet of 10.0.0.0/8 is free; set one in spec.ipv4.address',
  isStalled: true,
};

function refuseIncompatible(network: Network, subnet: string): Outcome | undefined {
  const message = isNone(subnet) ? undefined : findIncompatibility(network, subnet);
  return message === undefined ? undefined : blocked('NotInSubnet', message, true);
}

function refuse(
  network: Network,
  family: 'ipv4' | 'ipv6',
  subnet: string,
  others: readonly SubnetClaim[],
  deps: AllocationDeps,
): Outcome | undefined {
  if (isNone(subnet)) return undefined;
  const advice = `choose another in spec.${family}.address`;
  const rival = findRivalOf(buildClaim(network, subnet, false), others, deps);
  if (rival !== undefined) {
    const message = `the subnet ${subnet} overlaps ${rival.subnet} of network ${rival.network}; ${advice}`;
    return { kind: 'blocked', reason: 'SubnetTaken', message, isStalled: true };
  }
  const member = findMemberIn(subnet, deps);
  if (member === undefined) return undefined;
  const message = `the subnet ${subnet} contains the member address ${member}; ${advice}`;
  return { kind: 'blocked', reason: 'SubnetOfMembers', message, isStalled: true };
}

/** A bridge whose subnet contains a member's address would capture that traffic and make the cluster unreachable. */
function findMemberIn(subnet: string, { listHostAddresses }: AllocationDeps): string | undefined {
  return listHostAddresses().find((address) => containsSubnet(subnet, address));
}

function findRivalOf(
  claim: SubnetClaim,
  others: readonly SubnetClaim[],
  deps: AllocationDeps,
): SubnetClaim | undefined {
  return findConflict(
    claim,
    others,
    ({ isHeld, subnet }) => isHeld || findMemberIn(subnet, deps) === undefined,
  );
}

/** Seeded by name, so that a recreated network keeps its subnet and its guests keep their addresses. */
function seedOf({ metadata }: Network): string {
  return `network/${metadata.name}`;
}

function isNone(address: string): boolean {
  return address === 'none' || address === '';
}

/** Returns what in the spec does not fit this IPv4 subnet. The schema cannot check that: the subnet may be chosen later. */
function findIncompatibility({ spec }: Network, subnet: string): string | undefined {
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
