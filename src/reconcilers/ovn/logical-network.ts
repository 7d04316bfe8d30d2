import type { Network } from '../../api/generated/network.ts';
import type { CompiledPolicy } from '../../api/policy/compiled-policy.ts';
import type { CompiledForward } from '../../api/policy/forwards.ts';
import { canonicalSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import { omitAbsentValues } from './rows.ts';
import type { UplinkRoute } from './uplinks.ts';

/** A NIC with allocated addresses. */
export interface LogicalPort {
  readonly id: string;
  readonly namespace: string;
  readonly instance: string;
  readonly dnsAliases?: readonly string[] | undefined;
  readonly hwaddr: string;
  readonly addresses: readonly string[];
  readonly routes: readonly string[];
  readonly isUnfiltered: boolean;
  /** The NIC's current chassis and, during a live move, its target chassis. */
  readonly chassis: readonly string[];
}

export interface Segment {
  readonly network: Network;
  readonly ports: readonly LogicalPort[];
}

/** The inputs from which one network's rows are rendered. */
export interface LogicalNetwork extends Segment {
  readonly way?: UplinkRoute | undefined;
  readonly peers: readonly Segment[];
  /** The name prefix of the address sets of the networks that this network must not reach. */
  readonly barredSet: string;
  readonly policy: CompiledPolicy;
  readonly forwards: readonly CompiledForward[];
}

/** The router's addresses, each with the size of its subnet. */
export function gatewaysOf({ status }: Network): readonly string[] {
  return omitAbsentValues(status?.ipv4Address, status?.ipv6Address);
}

export function subnetsOf({ network, ports }: Segment): readonly string[] {
  return [...gatewaysOf(network).map(canonicalSubnet), ...ports.flatMap(({ routes }) => routes)];
}

/** OVN intercepts queries for the names that it knows, whichever server they are sent to. */
export function nameserversOf({ network, way }: LogicalNetwork): readonly string[] {
  return way?.nameservers ?? gatewaysOf(network).map(hostOfCidr);
}

/** Returns the source address for health checks. OVN claims it, so it is the unused subnet address and not the router's. */
export function healthCheckSourceIpOf(gateway: string): string {
  return hostOfCidr(canonicalSubnet(gateway));
}
