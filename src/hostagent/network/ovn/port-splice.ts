import { buildChain, buildTable, silenceLines, type Table } from '../../ovn/host-network.ts';
import type { Switch } from '../../ovn/open-switch.ts';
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

/** The NIC's port of the switch. In userspace that is an interface of the switch's own (ADR 136). */
export function switchEndOf(id: string, { datapathType }: Pick<Switch, 'datapathType'>): string {
  return datapathType === 'system' ? id : `mo${id.slice(2)}`;
}

/** Tells the rules of a NIC on OVN from those that it has on another network. */
export const receivingChain = 'from_ovn';

/**
 * What the instance may send is OVN's to say; how much is said here, as on a bridge. Where the NIC is not itself the port,
 * every frame is handed from one to the other before the host sees it.
 */
export function buildSplice(
  { id, egressRate, ingressRate, isBarred, isUnfiltered }: NetworkHost,
  end: string,
): Table {
  const closed = isBarred === true ? ['drop'] : [];
  const guard = isUnfiltered ? { sets: [], sent: [], received: [] } : guardLines;
  const sent = [...closed, ...limitLines(egressRate), ...guard.sent];
  const received = [...closed, ...guard.received, ...limitLines(ingressRate)];
  const chains =
    end === id
      ? [buildChain('input', 'ingress', id, sent), buildChain(receivingChain, 'egress', id, received)]
      : [
          buildChain('input', 'ingress', id, [...sent, `fwd to "${end}"`]),
          buildChain(receivingChain, 'ingress', end, [...received, `fwd to "${id}"`]),
        ];
  return buildTable(`netdev ${portTable(id)}`, [...guard.sets, ...chains]);
}

export function buildSpliceScript(id: string, end: string): readonly string[] {
  return [...new Set([end, id])].flatMap((name) => [
    ...silenceLines(name),
    `ip link set dev ${name} arp off up`,
  ]);
}
