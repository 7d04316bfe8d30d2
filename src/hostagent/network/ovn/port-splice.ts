import { buildChain, buildTable, hostIsolationLines, type Table } from '../../ovn/host-network.ts';
import type { Switch } from '../../ovn/open-switch.ts';
import type { NetworkHost } from '../driver.ts';
import { buildRateLimitRules, portTable } from '../port-rules.ts';

const families = ['ip', 'ip6'];

/**
 * Blocks traffic that OVN allows regardless of port security and ACLs: router and DHCP server messages and, in some
 * releases, anything from UDP port 53. Such packets are accepted only from a server that the instance has just queried.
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

/**
 * Returns the NIC's port on the switch. With the userspace datapath, that is an internal interface of the switch (ADR 136).
 */
export function ovsPortNameOf(id: string, { datapathType }: Pick<Switch, 'datapathType'>): string {
  return datapathType === 'system' ? id : `mo${id.slice(2)}`;
}

/** Distinguishes the rules of a NIC on OVN from those that it has on another network. */
export const receivingChain = 'from_ovn';

/**
 * OVN filters what the instance may send, and these rules limit its rate, as on a bridge. If the NIC is not
 * itself the switch port, every frame is forwarded between the two before the host's stack sees it.
 */
export function buildSplice(
  { id, egressRate, ingressRate, isBarred, isUnfiltered }: NetworkHost,
  end: string,
): Table {
  const closed = isBarred === true ? ['drop'] : [];
  const guard = isUnfiltered ? { sets: [], sent: [], received: [] } : guardLines;
  const sent = [...closed, ...buildRateLimitRules(egressRate), ...guard.sent];
  const received = [...closed, ...guard.received, ...buildRateLimitRules(ingressRate)];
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
    ...hostIsolationLines(name),
    `ip link set dev ${name} arp off up`,
  ]);
}
