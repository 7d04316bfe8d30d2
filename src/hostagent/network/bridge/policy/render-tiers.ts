import type {
  CompiledPolicy,
  CompiledRule,
  Direction,
  Service,
} from '../../../../api/policy/compiled-policy.ts';
import type { NetworkRef } from '../../driver.ts';
import { digestOf } from '../render-bridge.ts';
import {
  ipFamilies,
  matchPorts,
  filterByIpFamily,
  type Chains,
  type IpFamily,
} from '../../../system/nft-syntax.ts';

export interface RenderedTiers {
  readonly chains: Chains;
  /** The body of each set. A set is named after its content, so it never changes while rules use it. */
  readonly sets: ReadonlyMap<string, string>;
}

const verdicts = { Allow: 'return', Drop: 'drop', Reject: 'goto refuse' } as const;
const longestLogPrefix = 125;

/** The name of the chain that returns if the group's NICs may send or receive the packet. */
export function groupChain(group: string, direction: Direction): string {
  return `${direction}_${group}`;
}

export function renderTiers(
  { name: network, interface: bridge }: NetworkRef,
  policy: CompiledPolicy,
): RenderedTiers {
  const sets = new Map<string, string>();
  const references = new Map<string, string>();
  for (const [name, subnets] of policy.sets) {
    for (const family of ipFamilies) {
      const own = filterByIpFamily(family, subnets);
      if (own.length === 0) continue;
      const body = `type ipv${family === 'ip' ? 4 : 6}_addr; flags interval; elements = { ${own.join(', ')} }`;
      const set = `peers_${digestOf(body)}`;
      sets.set(set, body);
      references.set(`${family} ${name}`, `@${set}`);
    }
  }
  const chains: Record<string, readonly string[]> = {
    refuse: [
      // After a move, a TCP packet without SYN may belong to an allowed connection that the other side opened. It is dropped,
      // because a reset would end that connection.
      'tcp flags & (syn | ack) != syn ct state new drop',
      'ct state invalid drop',
      // Reject DNAT traffic within the bridge by ICMP, because the kernel would send a TCP reset without undoing the NAT.
      `ct status dnat iifname "${bridge}" oifname "${bridge}" reject`,
      'meta l4proto tcp reject with tcp reset',
      'reject',
    ],
  };
  for (const group of policy.groups) {
    for (const direction of ['ingress', 'egress'] as const) {
      const jumps = group[direction].map((tier) => {
        const lines = tier.flatMap((rule) => renderRule(network, rule, direction, references));
        const name = `tier_${digestOf(lines.join('\n'))}`;
        chains[name] = lines;
        return `jump ${name}`;
      });
      if (jumps.length > 0) chains[groupChain(group.name, direction)] = jumps;
    }
  }
  return { chains, sets };
}

function renderRule(
  network: string,
  { action, isLogged, origin, local, peers, services }: CompiledRule,
  direction: Direction,
  references: ReadonlyMap<string, string>,
): readonly string[] {
  const [side, ownSide] = direction === 'ingress' ? ['saddr', 'daddr'] : ['daddr', 'saddr'];
  const matches = ipFamilies.flatMap((family) => {
    const ownSet = local && references.get(`${family} ${local}`);
    if (local !== undefined && ownSet === undefined) return [];
    const own = ownSet === undefined ? '' : ` ${family} ${ownSide} ${ownSet}`;
    const whos = peers?.flatMap((name) => references.get(`${family} ${name}`) ?? []);
    const whats = services?.flatMap((service) => matchService(service, family)) ?? [''];
    const either = whos?.map((set) => `${family} ${side} ${set}`) ?? [`meta protocol ${family}`];
    return either.flatMap((who) => whats.map((what) => `${who}${own} ${what}`.trim()));
  });
  const prefix = `muster ${network} ${action} ${origin}`
    .replaceAll(/[^\w ./-]/g, '')
    .slice(0, longestLogPrefix);
  const log = `ct state new limit rate 10/second log prefix "${prefix}: "`;
  // A rule without conditions matches all packets, regardless of their protocol.
  return ((local ?? peers ?? services) === undefined ? [''] : matches).flatMap((match) =>
    [...(isLogged ? [log] : []), verdicts[action]].map((deed) => `${match} ${deed}`.trim()),
  );
}

function matchService(service: Service, family: IpFamily): readonly string[] {
  if ('first' in service) {
    const { protocol, first, last, source } = service;
    const from = source === undefined ? '' : ` ${matchPorts(protocol, source.first, source.last, 'sport')}`;
    return [matchPorts(protocol, first, last) + from];
  }
  const { protocol, type, code } = service;
  if ((protocol === 'icmp') !== (family === 'ip')) return [];
  if (type === undefined) return [`meta l4proto ${family === 'ip' ? 'icmp' : 'ipv6-icmp'}`];
  return [`${protocol} type ${type}${code === undefined ? '' : ` ${protocol} code ${code}`}`];
}
