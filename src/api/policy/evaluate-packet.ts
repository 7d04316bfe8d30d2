import { containsSubnet } from '../../base/net/subnets.ts';
import type {
  CompiledPolicy,
  CompiledRule,
  Direction,
  Match,
  PortRange,
  Service,
} from './compiled-policy.ts';

/** The first packet of a connection. Without a port, it is a ping. */
export interface Packet {
  readonly source: string;
  readonly destination: string;
  readonly protocol: 'ping' | 'tcp' | 'udp';
  readonly port?: number;
}

/** An ephemeral client port that is in the range of both Linux and Windows. */
const clientPort = 50_000;

/** The rule that decides in each tier, up to the first that stops the packet. */
export function evaluatePacket(
  { groups, sets }: CompiledPolicy,
  nic: string,
  direction: Direction,
  packet: Packet,
): readonly CompiledRule[] {
  const [peer, own] =
    direction === 'ingress' ? [packet.source, packet.destination] : [packet.destination, packet.source];
  const has = (name: string, address: string): boolean =>
    (sets.get(name) ?? []).some((one) => containsSubnet(one, address));
  const matches = ({ local, peers, services }: Match): boolean =>
    (services?.some((service) => isOf(service, packet)) ?? true) &&
    (peers?.some((name) => has(name, peer)) ?? true) &&
    (local === undefined || has(local, own));
  const tiers = groups.find(({ nics }) => nics.includes(nic))?.[direction] ?? [];
  const deciding = tiers.flatMap((tier) => tier.find(matches) ?? []);
  const stop = deciding.findIndex(({ action }) => action !== 'Allow');
  return stop < 0 ? deciding : deciding.slice(0, stop + 1);
}

function isOf(service: Service, { protocol, port = 0, destination }: Packet): boolean {
  if ('first' in service)
    return service.protocol === protocol && isIn(service, port) && isIn(service.source, clientPort);
  const [icmp, echo] = destination.includes(':') ? ['icmpv6', 128] : ['icmp', 8];
  const { type = echo, code = 0 } = service;
  return protocol === 'ping' && service.protocol === icmp && type === echo && code === 0;
}

function isIn(range: PortRange | undefined, port: number): boolean {
  return range === undefined || (range.first <= port && port <= range.last);
}
