import { containsSubnet } from '../../base/net/subnets.ts';
import { admitsNamespace, sayNotAdmitted, spansMembers } from '../network/network.ts';
import { compilePolicy, hasPolicies } from '../policy/compile-policy.ts';
import type { Direction } from '../policy/compiled-policy.ts';
import { compileForwards } from '../policy/forwards.ts';
import { judgePacket, type Packet } from '../policy/judge-packet.ts';
import { findWay, type TraceStep } from './find-way.ts';
import type { TraceCard, TraceWorld } from './trace-world.ts';

/** Up to the step that ends it, if one does. */
export type Trace = readonly TraceStep[];

interface Leg {
  readonly to: TraceCard | undefined;
  readonly packet: Packet;
  /** The forward that has chosen the card. */
  readonly step?: TraceStep;
}

/**
 * The way that the first packet of a connection would go, by the objects alone; one way for each target of a forward. Cards
 * that are not given are found by the packet's addresses, and who has none is outside.
 */
export function tracePacket(
  world: TraceWorld,
  packet: Packet,
  given: { readonly from?: TraceCard | undefined; readonly to?: TraceCard | undefined } = {},
): readonly Trace[] {
  const from = given.from ?? findCard(world, packet.source);
  const forwarded = given.to === undefined ? findForwarded(world, packet, from) : undefined;
  const legs = forwarded ?? [{ to: given.to ?? findCard(world, packet.destination, from), packet }];
  return legs.map((leg) => {
    const steps = traceLeg(world, from, leg);
    const end = steps.findIndex((step) => step.end !== undefined);
    return end < 0 ? steps : steps.slice(0, end + 1);
  });
}

function traceLeg(world: TraceWorld, from: TraceCard | undefined, { to, packet, step }: Leg): Trace {
  const { source, steps } = findWay({ from, to, source: packet.source, isForwarded: step !== undefined });
  const sends = from && { place: placeOf(from), what: `sends from ${packet.source}, ${describeCard(from)}` };
  const barred = from && !admitsNamespace(from.network, from.namespace);
  return [
    sends ?? { place: 'outside', what: `sends from ${packet.source}` },
    ...(barred
      ? [{ place: from.member, what: sayNotAdmitted(from.network, from.namespace), end: 'dropped' as const }]
      : []),
    ...(step === undefined ? [] : [step]),
    ...(from === undefined ? [] : judge(world, from, 'egress', packet)),
    ...(to === undefined ? findNobody(world, packet) : []),
    ...steps,
    ...(to === undefined ? [] : judge(world, to, 'ingress', { ...packet, source })),
    arrive(to, packet),
  ];
}

function arrive(to: TraceCard | undefined, { destination }: Packet): TraceStep {
  if (to === undefined) return { place: 'outside', what: `${destination} is not the address of an instance` };
  const place = placeOf(to);
  return to.isRunning
    ? { place, what: `receives it at ${destination}, ${describeCard(to)}` }
    : { place, what: 'is not running', end: 'unreachable' };
}

/** An address of a network of ours that no card has. */
function findNobody({ networks }: TraceWorld, { destination }: Packet): readonly TraceStep[] {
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

function judge(
  world: TraceWorld,
  card: TraceCard,
  direction: Direction,
  packet: Packet,
): readonly TraceStep[] {
  const { network, member } = card;
  if (!hasPolicies(network)) return [];
  const cards = world.cards.filter(
    (one) => one.network === network && (spansMembers(network) || one.member === member),
  );
  const policy = compilePolicy({ ...world, cards, networkAcls: network.spec.acls ?? [] }, [card]);
  const place = `${direction} of ${placeOf(card)}`;
  return [
    ...policy.problems.map((what) => ({ place, what })),
    ...judgePacket(policy, card.id, direction, packet).map(({ action, origin }): TraceStep => {
      if (action === 'Allow') return { place, what: `allowed: ${origin}` };
      const end = action === 'Drop' ? 'dropped' : 'rejected';
      return { place, what: `${end}: ${origin}`, end };
    }),
  ];
}

function findForwarded(
  world: TraceWorld,
  packet: Packet,
  from: TraceCard | undefined,
): readonly Leg[] | undefined {
  const { destination, protocol, port = 0 } = packet;
  for (const network of world.networks) {
    const cards = world.cards.filter((card) => card.network === network);
    for (const { key, listenAddress, ports, targets } of compileForwards(network, world.forwards, cards)) {
      const entry = ports?.find((one) => one.protocol === protocol && one.first <= port && port <= one.last);
      if (!containsSubnet(listenAddress, destination) || (ports !== undefined && entry === undefined))
        continue;
      const place = `forward ${key}`;
      const legs = targets.map(({ address, card }) => ({
        to: cards.find(({ id }) => id === card),
        packet: { ...packet, destination: address, port: entry?.targetPort ?? port },
        step: {
          place,
          what: `forwards ${destination} to ${address}${entry?.targetPort === undefined ? '' : `, port ${entry.targetPort}`}`,
        },
      }));
      // A member with a bridge of its own takes its own targets.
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

/** On a bridge that each member has by itself several may have the address: then the sender's neighbour is meant. */
function findCard({ cards }: TraceWorld, address: string, from?: TraceCard): TraceCard | undefined {
  const holders = cards.filter((card) =>
    [...card.addresses, ...card.otherAddresses].some((one) => containsSubnet(one, address)),
  );
  return holders.find(({ member }) => member === from?.member) ?? holders[0];
}

function placeOf({ namespace, instance }: TraceCard): string {
  return `${namespace}/${instance}`;
}

function describeCard({ device, member, network }: TraceCard): string {
  return `NIC ${device} on ${network.metadata.name}, member ${member}`;
}
