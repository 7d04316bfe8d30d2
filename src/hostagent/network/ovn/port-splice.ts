import { buildIngress, buildTable, silenceLines, type Table } from '../../ovn/host-network.ts';
import type { NetworkHost } from '../driver.ts';
import { limitLines, portTable } from '../port-rules.ts';

const families = ['ip', 'ip6'];

/**
 * What OVN lets through whatever its port security and its ACLs say: the words of a router or a DHCP server, and in some
 * releases anything that comes from the port of DNS. That gets in only from where the instance has just sent a question.
 */
const guardLines = {
  sets: families.map(
    (ip) =>
      `set asked_${ip} { typeof ${ip} daddr . udp sport; flags dynamic, timeout; timeout 30s; size 65535; }`,
  ),
  sent: [
    'udp dport { 68, 546 } drop',
    'icmpv6 type { nd-router-advert, nd-redirect } drop',
    ...families.map((ip) => `udp dport 53 update @asked_${ip} { ${ip} daddr . udp sport }`),
  ],
  received: families.map((ip) => `udp sport 53 ${ip} saddr . udp dport != @asked_${ip} drop`),
};

/** The switch's own interface for a card. It stays while the card's comes and goes. */
export function switchEndOf(id: string): string {
  return `mo${id.slice(2)}`;
}

/**
 * Hands every frame from the card to its port of the switch, and back, before the host sees it (ADR 136). What the instance
 * may send is OVN's to say; how much is said here, as on a bridge.
 */
export function buildSplice({ id, egressRate, ingressRate, isBarred, isUnfiltered }: NetworkHost): Table {
  const end = switchEndOf(id);
  const closed = isBarred === true ? ['drop'] : [];
  const guard = isUnfiltered ? { sets: [], sent: [], received: [] } : guardLines;
  return buildTable(`netdev ${portTable(id)}`, [
    ...guard.sets,
    buildIngress('input', id, [...closed, ...limitLines(egressRate), ...guard.sent, `fwd to "${end}"`]),
    buildIngress('output', end, [...closed, ...guard.received, ...limitLines(ingressRate), `fwd to "${id}"`]),
  ]);
}

export function buildSpliceScript(id: string): readonly string[] {
  return [switchEndOf(id), id].flatMap((name) => [
    ...silenceLines(name),
    `ip link set dev ${name} arp off up`,
  ]);
}
