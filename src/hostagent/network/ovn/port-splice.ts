import { buildIngress, buildTable, silenceLines, type Table } from '../../ovn/host-network.ts';
import { limitLines, portTable } from '../bridge/port-rules.ts';
import type { NetworkHost } from '../driver.ts';

// OVN's port security lets these through, and so do its ACLs.
const gatewayLines = ['udp dport { 68, 546 } drop', 'icmpv6 type { nd-router-advert, nd-redirect } drop'];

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
  return buildTable(`netdev ${portTable(id)}`, [
    buildIngress('input', id, [
      ...closed,
      ...limitLines(egressRate),
      ...(isUnfiltered ? [] : gatewayLines),
      `fwd to "${end}"`,
    ]),
    buildIngress('output', end, [...closed, ...limitLines(ingressRate), `fwd to "${id}"`]),
  ]);
}

export function buildSpliceScript(id: string): readonly string[] {
  return [switchEndOf(id), id].flatMap((name) => [
    ...silenceLines(name),
    `ip link set dev ${name} arp off up`,
  ]);
}
