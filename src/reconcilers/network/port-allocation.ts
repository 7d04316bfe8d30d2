import { networkSettings } from '../../api/defaults.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { addressesOfPort } from '../../api/network/network.ts';
import { keyOf } from '../../api/resource.ts';
import { deriveSlaacAddress, isDerivedIpv6 } from '../../base/net/eui64.ts';
import {
  countRanges,
  isInRanges,
  allocatableRanges,
  usableRange,
  walkRanges,
} from '../../base/net/ipv4-ranges.ts';
import { containsSubnet, hostOfCidr, overlaps } from '../../base/net/subnets.ts';
import type { Draft } from '../draft.ts';
import { blocked, type Outcome, type Step } from '../step.ts';
import { claimsOfPort, routeScope, type AllocationRegistry } from './claims.ts';
import { findFanBlock } from './fan.ts';

export interface PortAllocationDeps {
  readonly getNetwork: (name: string) => Network | undefined;
  readonly listNetworks: () => readonly Network[];
  readonly claims: AllocationRegistry;
  /** Returns the instance's observed addresses, which may date from before the network spanned members. */
  readonly listSeenAddresses: () => readonly string[];
}

interface Asking {
  readonly port: NetworkPort;
  readonly network: Network;
  readonly isFree: (address: string) => boolean;
}

type Choice = Outcome | string | undefined;

/** Allocates a port's addresses, which it keeps for as long as they fit the network and the port's spec. */
export const nicAddressAllocationStep: Step<Draft<NetworkPort>, PortAllocationDeps> = {
  condition: 'Allocated',
  isBookkeeping: true,
  run: allocateNicAddresses,
};

export function allocateNicAddresses(port: Draft<NetworkPort>, deps: PortAllocationDeps): Outcome {
  const { spec, status } = port;
  const { claims } = deps;
  const network = deps.getNetwork(spec.network);
  if (network === undefined) return blocked('NetworkNotFound', `network ${spec.network} does not exist`);
  const gateways = [network.status?.ipv4Address, network.status?.ipv6Address].map(
    (one) => one && hostOfCidr(one),
  );
  const isFree = (value: string): boolean =>
    !gateways.includes(value) && claims.isFreeFor(keyOf(port), { scope: spec.network, value });
  const asking = { port, network, isFree };
  status.routes = chooseRoutes(port, deps);
  // If two ports were stored with the same address, as after a restore, the one without the claim gives it up.
  for (const field of ['hwaddr', 'ipv4Address', 'ipv6Address'] as const)
    if (!isFree(status[field] ?? '')) status[field] = undefined;
  const refusal = takeAddresses(port, asking, deps.listSeenAddresses());
  claims.add(keyOf(port), claimsOfPort(port));
  const trouble = refusal ?? findLostRoute(port);
  if (trouble === undefined) return { kind: 'settled', message: addressesOfPort(port).join(', ') };
  // The message names the NIC, because it is copied to the status of the instance, which may have several NICs.
  return { ...trouble, message: `NIC ${spec.device}: ${trouble.message ?? ''}` };
}

function takeAddresses({ spec, status }: Draft<NetworkPort>, asking: Asking, seen: readonly string[]) {
  if (!asking.isFree(spec.hwaddr)) return taken(spec.hwaddr, spec.network);
  const ipv4 = chooseIpv4(asking, seen);
  if (typeof ipv4 === 'object') return ipv4;
  const ipv6 = chooseIpv6(asking);
  if (typeof ipv6 === 'object') return ipv6;
  Object.assign(status, { hwaddr: spec.hwaddr, ipv4Address: ipv4, ipv6Address: ipv6 });
  return undefined;
}

function chooseIpv4({ port, network, isFree }: Asking, seen: readonly string[]): Choice {
  const { network: name, ipv4Address: desired } = port.spec;
  const address = network.status?.ipv4Address;
  if (address === undefined) return undefined;
  if (desired !== undefined) {
    if (!isInRanges([usableRange(address)], desired)) return outside(desired, name, address);
    return isFree(desired) ? desired : taken(desired, name);
  }
  const { bridge, ipv4 } = networkSettings(network);
  const ranges = allocatableRanges({ address, dhcpRanges: ipv4.dhcpRanges });
  const fits = (one: string | undefined): boolean =>
    one !== undefined && isInRanges(ranges, one) && isFree(one);
  const node = network.status?.nodes?.find((one) => one.name === port.spec.member);
  const block = bridge.mode === 'fan' ? findFanBlock(address, node?.tunnelAddress) : undefined;
  return (
    [port.status?.ipv4Address, ...seen].find(fits) ??
    walkRanges(block === undefined ? [] : [block], port.metadata.name).find(fits) ??
    walkRanges(ranges, port.metadata.name).find(isFree) ??
    blocked(
      'NoFreeAddress',
      `all ${countRanges(ranges)} addresses of network ${name} are in use; ${ipv4.dhcpRanges.length > 0 ? 'widen ipv4.dhcp.ranges' : 'use a larger subnet'}`,
    )
  );
}

function chooseIpv6({ port, network, isFree }: Asking): Choice {
  const { network: name, hwaddr, ipv6Address: desired } = port.spec;
  const address = network.status?.ipv6Address;
  if (address === undefined) return undefined;
  const derived = deriveSlaacAddress(address, hwaddr);
  if (desired === undefined || desired === derived) return derived;
  if (!containsSubnet(address, desired)) return outside(desired, name, address);
  if (isDerivedIpv6(desired))
    return blocked(
      'AddressTaken',
      `address ${desired} contains ff:fe, which is reserved for SLAAC addresses; choose another`,
    );
  return isFree(desired) ? desired : taken(desired, name);
}

/** Members route a subnet for all their networks, so a route must belong to one port in the whole cluster. */
function chooseRoutes(port: NetworkPort, { claims, listNetworks }: PortAllocationDeps): string[] | undefined {
  if (port.spec.routes === undefined) return undefined;
  const subnets = listNetworks().flatMap(({ status }) => [
    status?.ipv4Address ?? '',
    status?.ipv6Address ?? '',
  ]);
  const routes = port.spec.routes.filter(
    (value) =>
      claims.isFreeFor(keyOf(port), { scope: routeScope, value }) &&
      !subnets.some((one) => overlaps(one, value)),
  );
  return routes.length === 0 ? undefined : routes;
}

function findLostRoute({ spec, status }: Draft<NetworkPort>): Outcome | undefined {
  const lost = spec.routes?.find((route) => status.routes?.includes(route) !== true);
  if (lost === undefined) return undefined;
  return blocked(
    'RouteTaken',
    `the route ${lost} overlaps a network, or a route of another instance; choose another`,
  );
}

function taken(address: string, network: string): Outcome {
  return blocked(
    'AddressTaken',
    `address ${address} on network ${network} is already in use; choose another`,
  );
}

function outside(address: string, network: string, subnet: string): Outcome {
  return blocked(
    'AddressOutside',
    `address ${address} is not available for instances on network ${network} in ${subnet}`,
  );
}
