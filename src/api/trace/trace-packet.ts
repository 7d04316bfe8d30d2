import { containsSubnet } from '../../base/net/subnets.ts';
import { admitsNamespace, describeNotAdmitted, spansMembers } from '../network/network.ts';
import { sourcesOfNetwork, compilePolicy, supportsAclsAndForwards } from '../policy/compile-policy.ts';
import type { Direction } from '../policy/compiled-policy.ts';
import { compileForwards } from '../policy/forwards.ts';
import { evaluatePacket, type Packet } from '../policy/evaluate-packet.ts';
import { findNetworkPath, type TraceStep } from './find-network-path.ts';
import type { TraceNic, TraceInputs } from './trace-inputs.ts';

/** The steps of a packet, up to the one that ends its path, if any. */
export type Trace = readonly TraceStep[];

interface Leg {
  readonly to: TraceNic | undefined;
  readonly packet: Packet;
  /** The forward that has chosen the NIC. */
  readonly step?: TraceStep;
}

/**
 * Computes the path of a connection's first packet from the objects alone, with one trace per target of a forward. NICs
 * that are not given are looked up by the packet's addresses, and an address without a NIC is outside the cluster.
 */
export function tracePacket(
  world: TraceInputs,
  packet: Packet,
  given: { readonly from?: TraceNic | undefined; readonly to?: TraceNic | undefined } = {},
): readonly Trace[] {
  const from = given.from ?? findNic(world, packet.source);
  const forwarded = given.to === undefined ? findForwarded(world, packet, from) : undefined;
  const legs = forwarded ?? [{ to: given.to ?? findNic(world, packet.destination, from), packet }];
  return legs.map((leg) => {
    const steps = traceLeg(world, from, leg);
    const end = steps.findIndex((step) => step.end !== undefined);
    return end < 0 ? steps : steps.slice(0, end + 1);
  });
}

function traceLeg(world: TraceInputs, from: TraceNic | undefined, { to, packet, step }: Leg): Trace {
  const { source, steps } = findNetworkPath({
    from,
    to,
    source: packet.source,
    isForwarded: step !== undefined,
  });
  const sends = from && { place: placeOf(from), what: `sends from ${packet.source}, ${describeNic(from)}` };
  const barred = from && !admitsNamespace(from.network, from.namespace);
  return [
    sends ?? { place: 'outside', what: `sends from ${packet.source}` },
    ...(barred
      ? [
          {
            place: from.member,
            what: describeNotAdmitted(from.network, from.namespace),
            end: 'dropped' as const,
          },
        ]
      : []),
    ...(step === undefined ? [] : [step]),
    ...(from === undefined ? [] : evaluate(world, from, 'egress', packet)),
    ...(to === undefined ? findNobody(world, packet) : []),
    ...steps,
    ...(to === undefined ? [] : evaluate(world, to, 'ingress', { ...packet, source })),
    arrive(to, packet),
  ];
}

function arrive(to: TraceNic | undefined, { destination }: Packet): TraceStep {
  if (to === undefined) return { place: 'outside', what: `${destination} is not the address of an instance` };
  const place = placeOf(to);
  return to.isRunning
    ? { place, what: `receives it at ${destination}, ${describeNic(to)}` }
    : { place, what: 'is not running', end: 'unreachable' };
}

/** Handles a destination that is in one of the cluster's subnets but belongs to no NIC. */
function findNobody({ networks }: TraceInputs, { destination }: Packet): readonly TraceStep[] {
  const subnetsOf = ({ status }: (typeof networks)[number]) => [
    status?.ipv4Address ?? '',
    status?.ipv6Address ?? '',
  ];
  const network = networks.find((one) =>
    subnetsOf(one).some((subnet) => containsSubnet(subnet, destination)),
  );
  if (network === undefined) return [];
  const place = `network ${network.metadata.name}`;
  return subnetsOf(network).some((subnet) => subnet.startsWith(`${destination}/`))
    ? [
        {
          place,
          what: `has ${destination} as its gateway; its DNS and DHCP are exempt from ACLs`,
          end: 'arrived',
        },
      ]
    : [{ place, what: `has no NIC with the address ${destination}`, end: 'unreachable' }];
}

function evaluate(
  world: TraceInputs,
  nic: TraceNic,
  direction: Direction,
  packet: Packet,
): readonly TraceStep[] {
  const { network, member } = nic;
  if (!supportsAclsAndForwards(network)) return [];
  const nics = world.nics.filter(
    (one) => one.network === network && (spansMembers(network) || one.member === member),
  );
  const policy = compilePolicy({ ...world, nics, ...sourcesOfNetwork(network) }, [nic]);
  const place = `${direction} of ${placeOf(nic)}`;
  return [
    ...policy.problems.map((what) => ({ place, what })),
    ...evaluatePacket(policy, nic.id, direction, packet).map(({ action, origin }): TraceStep => {
      if (action === 'Allow') return { place, what: `allowed: ${origin}` };
      const end = action === 'Drop' ? 'dropped' : 'rejected';
      return { place, what: `${end}: ${origin}`, end };
    }),
  ];
}

function findForwarded(
  world: TraceInputs,
  packet: Packet,
  from: TraceNic | undefined,
): readonly Leg[] | undefined {
  const { destination, protocol, port = 0 } = packet;
  for (const network of world.networks) {
    const nics = world.nics.filter((nic) => nic.network === network);
    for (const { key, listenAddress, ports, targets } of compileForwards(network, world.forwards, nics)) {
      const entry = ports?.find((one) => one.protocol === protocol && one.first <= port && port <= one.last);
      if (!containsSubnet(listenAddress, destination) || (ports !== undefined && entry === undefined))
        continue;
      const place = `forward ${key}`;
      const legs = targets.map(({ address, nic }) => ({
        to: nics.find(({ id }) => id === nic),
        packet: { ...packet, destination: address, port: entry?.targetPort ?? port },
        step: {
          place,
          what: `forwards ${destination} to ${address}${entry?.targetPort === undefined ? '' : `, port ${entry.targetPort}`}`,
        },
      }));
      // If each member has its own bridge, a member prefers its local targets.
      const near = legs.filter(({ to }) => !spansMembers(network) && to?.member === from?.member);
      const nobody = {
        to: undefined,
        packet,
        step: { place, what: 'has no ready target', end: 'rejected' as const },
      };
      return [near, legs].find((some) => some.length > 0) ?? [nobody];
    }
  }
  return undefined;
}

/** If each member has its own bridge, several NICs may have the address. The one on the sender's member is preferred. */
function findNic({ nics }: TraceInputs, address: string, from?: TraceNic): TraceNic | undefined {
  const holders = nics.filter((nic) =>
    [...nic.addresses, ...nic.otherAddresses].some((one) => containsSubnet(one, address)),
  );
  return holders.find(({ member }) => member === from?.member) ?? holders[0];
}

function placeOf({ namespace, instance }: TraceNic): string {
  return `${namespace}/${instance}`;
}

function describeNic({ device, member, network }: TraceNic): string {
  return `NIC ${device} on ${network.metadata.name}, member ${member}`;
}
