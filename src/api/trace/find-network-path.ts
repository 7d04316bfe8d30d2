import { containsSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import { networkSettings } from '../defaults.ts';
import type { Network } from '../generated/network.ts';
import { arePeers, hasTunnels, spansMembers } from '../network/network.ts';
import { supportsAclsAndForwards } from '../policy/compile-policy.ts';
import type { TraceNic } from './trace-inputs.ts';

export interface TraceStep {
  /** Where this step of the packet's path happens: an instance, a member, a network or a forward. */
  readonly place: string;
  readonly what: string;
  /** The packet stops here. */
  readonly end?: 'arrived' | 'dropped' | 'rejected' | 'unreachable';
}

export interface NetworkPath {
  readonly steps: readonly TraceStep[];
  /** The source address as the destination NIC's ACLs see it. */
  readonly source: string;
}

interface Journey {
  /** Undefined means outside the cluster. */
  readonly from: TraceNic | undefined;
  readonly to: TraceNic | undefined;
  readonly source: string;
  readonly isForwarded: boolean;
}

/** Returns the path between two NICs, ignoring their ACLs. */
export function findNetworkPath(journey: Journey): NetworkPath {
  const { from, to, source } = journey;
  if (from === undefined) return { source, steps: to === undefined ? [] : enter(to, journey) };
  if (to === undefined) return leave(from, source);
  if (from.network === to.network) return { source, steps: cross(from, to) };
  if (arePeers(from.network, to.network)) {
    const what = `routes it to its peer ${nameOf(to)}, without NAT`;
    return { source, steps: [{ place: routerOf(from), what }, ...cross({ ...from, isIsolated: false }, to)] };
  }
  const border = journey.isForwarded ? undefined : findBorder(from, to);
  if (border !== undefined) return { source, steps: [border] };
  if (from.network.spec.type === 'bridge' && to.network.spec.type === 'bridge')
    return changeBridges(from, to, journey);
  const out = leave(from, source);
  return { source: out.source, steps: [...out.steps, ...enter(to, journey)] };
}

/** Returns the step that blocks traffic between two networks that are not peers, if any. */
function findBorder(from: TraceNic, to: TraceNic): TraceStep | undefined {
  const both = [from, to];
  const closed = both.find(({ network }) => network.spec.namespaces !== undefined);
  const isUplink =
    from.network.spec.ovn?.uplink === nameOf(to) || to.network.spec.ovn?.uplink === nameOf(from);
  if (closed === undefined || isUplink || !both.every(({ network }) => supportsAclsAndForwards(network)))
    return undefined;
  const guard = both.find(({ network }) => network.spec.type === 'ovn') ?? from;
  const what = `does not route between ${nameOf(from)} and ${nameOf(to)}: ${nameOf(closed)} is private, and they are not peers`;
  return { place: routerOf(guard), what, end: refusalOf(guard) };
}

function refusalOf({ network }: TraceNic): 'dropped' | 'rejected' {
  return network.spec.type === 'ovn' ? 'dropped' : 'rejected';
}

/** Returns the steps within the network of `to`. */
function cross(from: TraceNic, to: TraceNic): readonly TraceStep[] {
  const { network, member } = to;
  const { type } = network.spec;
  const place = `network ${nameOf(to)}`;
  if (!supportsAclsAndForwards(network))
    return [{ place, what: `passes it to the hosts' network (${type})` }];
  if (from.member === member) {
    return from.isIsolated && to.isIsolated && from.id !== to.id
      ? [{ place, what: 'drops traffic between two isolated NICs', end: 'dropped' }]
      : [{ place, what: `${type === 'ovn' ? 'switches' : 'bridges'} it within ${member}` }];
  }
  return [changeMembers(from, to)];
}

function changeMembers(from: TraceNic, { network, member }: TraceNic): TraceStep {
  const { type, members = [] } = network.spec;
  const place = `network ${network.metadata.name}`;
  const between = `from ${from.member} to ${member}`;
  if (type === 'ovn') return { place, what: `sends it through an OVN tunnel ${between}` };
  if (hasTunnels(network)) {
    const kind = network.spec.bridge?.mode === 'gre' ? 'GRE' : 'VXLAN';
    return { place, what: `sends it through its ${kind} tunnel ${between}` };
  }
  const isWired = (name: string): boolean =>
    members.some((one) => one.name === name && one.externalInterfaces?.length);
  if (isWired(from.member) && isWired(member))
    return { place, what: `sends it through its external interfaces ${between}` };
  const what = `has no path ${between}: each member has its own bridge; bridge.mode=vxlan connects them`;
  return { place, what, end: 'unreachable' };
}

function leave(from: TraceNic, source: string): NetworkPath {
  const { network, member } = from;
  if (!supportsAclsAndForwards(network)) return { source, steps: cross(from, from) };
  const { hasNat, natAddress, routing } = familySettings(network, source);
  if (!routing) return { source, steps: [unrouted(from)] };
  if (network.spec.type === 'ovn') return leaveOvn(from, source);
  const translation = hasNat ? `from ${natAddress ?? 'its own address'} (NAT)` : 'without translation';
  const steps = [{ place: member, what: `routes it out ${translation}` }];
  return { source: hasNat ? (natAddress ?? source) : source, steps };
}

function leaveOvn(from: TraceNic, source: string): NetworkPath {
  const { spec, status } = from.network;
  const place = routerOf(from);
  const way = spec.ovn?.uplink === undefined ? undefined : status?.ovn;
  const own = way?.[addressField(source)];
  if (way === undefined || own === undefined)
    return {
      source,
      steps: [{ place, what: 'has no uplink for this address family', end: 'unreachable' }],
    };
  const { hasNat, natAddress = hostOfCidr(own) } = familySettings(from.network, source);
  const translation = hasNat ? `from ${natAddress} (NAT)` : 'without translation';
  const what = `sends it into uplink ${way.uplink} on ${gatewayOf(way)}, ${translation}`;
  return { source: hasNat ? natAddress : source, steps: [{ place, what }] };
}

function gatewayOf({ gateways }: { readonly gateways?: readonly string[] | undefined }): string {
  return gateways?.[0] ?? 'no member';
}

function addressField(address: string): 'ipv4Address' | 'ipv6Address' {
  return address.includes(':') ? 'ipv6Address' : 'ipv4Address';
}

function enter(to: TraceNic, { source, isForwarded }: Journey): readonly TraceStep[] {
  const { type, ovn } = to.network.spec;
  if (!supportsAclsAndForwards(to.network)) return cross(to, to);
  const place = routerOf(to);
  if (isForwarded) return [{ place, what: `routes it into ${nameOf(to)}` }];
  if (!familySettings(to.network, source).routing) return [unrouted(to)];
  if (type === 'ovn' && ovn?.uplink === undefined)
    return [{ place, what: 'has no uplink', end: 'unreachable' }];
  return [{ place, what: `routes it into ${nameOf(to)}, if the network outside has a route there` }];
}

function changeBridges(from: TraceNic, to: TraceNic, { source, isForwarded }: Journey): NetworkPath {
  const place = from.member;
  const off = [from, to].find(({ network }) => !familySettings(network, source).routing);
  if (!isForwarded && off !== undefined) return { source, steps: [{ ...unrouted(off), place }] };
  const { hasNat, natAddress } = familySettings(from.network, source);
  const routed = { place, what: `routes it from ${nameOf(from)} to ${nameOf(to)}${hasNat ? ' (NAT)' : ''}` };
  // The member that does the NAT evaluates its ACLs before translating. Any other member sees only the translated source.
  const translated = natAddress ?? findNodeAddress(to.network, from.member, source);
  const isHidden = hasNat && !isForwarded && from.member !== to.member && spansMembers(to.network);
  const onward = cross({ ...from, isIsolated: false }, to);
  return { source: isHidden ? translated : source, steps: [routed, ...onward] };
}

function findNodeAddress({ status }: Network, member: string, source: string): string {
  return status?.nodes?.find(({ name }) => name === member)?.[addressField(source)] ?? source;
}

function familySettings(network: Network, address: string) {
  const { ipv4, ipv6 } = networkSettings(network);
  const { nat, natAddress, routing } = address.includes(':') ? ipv6 : ipv4;
  return { hasNat: nat ?? containsSubnet('fc00::/7', address), natAddress, routing };
}

function unrouted(nic: TraceNic): TraceStep {
  return {
    place: routerOf(nic),
    what: `does not route this address family for ${nameOf(nic)}: its routing is off`,
    end: refusalOf(nic),
  };
}

function routerOf(nic: TraceNic): string {
  return nic.network.spec.type === 'ovn' ? `router ${nameOf(nic)}` : nic.member;
}

function nameOf({ network }: TraceNic): string {
  return network.metadata.name;
}
