import type { NicGroup, Direction } from '../../../../api/policy/compiled-policy.ts';
import { canonicalSubnet } from '../../../../base/net/subnets.ts';
import type { NetworkSpec } from '../../driver.ts';
import type { LocalNic, NetworkPolicies } from '../../policies.ts';
import {
  ipFamilies,
  ipFamilyOf,
  formatChainHook,
  matchPorts,
  filterByIpFamily,
  buildGotoMapRules,
  buildSetMatchRule,
  type Chains,
} from '../../../system/nft-syntax.ts';
import { groupChain } from './render-tiers.ts';

interface Guarded extends LocalNic {
  readonly chain: string;
  readonly mark: number;
}

type Bridge = Pick<NetworkSpec, 'interface' | 'ipv4' | 'ipv6'>;

/** Until a frame between two ports is filtered, its mark has this value in the highest byte, and its group in the other bytes. */
const unjudged = 0x6d_00_00_00;
const isUnjudged = `meta mark & 0xff000000 == ${unjudged}`;
const discovery =
  'icmpv6 type { nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert }';
const ofTheLink = [
  `ip6 hoplimit 255 ${discovery}`,
  'ip6 hoplimit 1 icmpv6 type { mld-listener-query, mld-listener-report, mld2-listener-report }',
];
const leaseOffers = ['udp sport 67 udp dport 68', 'udp sport 547 udp dport 546'];
const leaseRequests = ['ip daddr 255.255.255.255 udp dport 67', 'ip6 daddr ff02::1:2 udp dport 547'];
const answers = ['ct state related', 'ct state established ct direction reply'];

/**
 * Only the bridge family knows a frame's ports, and only inet has connection tracking on every kernel. So the bridge family
 * marks each frame with the group of its output port, and br_netfilter passes it to inet: see ADR 141.
 */
export function renderAclHooks(
  bridge: Bridge,
  nics: readonly LocalNic[],
  policies: NetworkPolicies,
): Readonly<Record<'bridge' | 'inet', Chains>> {
  const receivers = listGuarded(nics, policies.acls.groups, 'ingress');
  const senders = listGuarded(nics, policies.acls.groups, 'egress');
  return {
    bridge: renderPorts(receivers, senders),
    inet: { ...renderEntries(bridge, senders), ...renderReceivers(nics, receivers, policies) },
  };
}

function listGuarded(nics: readonly LocalNic[], groups: readonly NicGroup[], direction: Direction) {
  const marks = new Set([unjudged]);
  const byId = new Map(nics.map((nic) => [nic.id, nic]));
  return groups.flatMap((group): readonly Guarded[] => {
    if (group[direction].length === 0) return [];
    // The mark derives from the group's name, so that a frame in flight during an update is not mistaken for
    // another group's.
    let mark = unjudged + Number.parseInt(group.name.slice(0, 6), 16);
    while (marks.has(mark)) mark = unjudged + ((mark + 1) % 0x1_00_00_00);
    marks.add(mark);
    const chain = groupChain(group.name, direction);
    return group.nics.flatMap((id) => byId.get(id) ?? []).map((nic) => ({ ...nic, chain, mark }));
  });
}

function renderPorts(receivers: readonly Guarded[], senders: readonly Guarded[]): Chains {
  const ids = (some: readonly LocalNic[]) => some.map(({ id }) => `"${id}"`);
  const hwaddrs = (some: readonly Guarded[]) => some.map(({ id, hwaddr }) => `"${id}" . ${hwaddr}`);
  const plain = 'ether type { ip, ip6 }';
  return {
    prerouting: [
      formatChainHook('filter', 'prerouting', -150),
      ...buildSetMatchRule(ids(senders), (set) => `iifname ${set} goto sent`),
    ],
    // Even an unfiltered NIC must use its own MAC address, because its rules are looked up by that address.
    sent: [
      ...buildSetMatchRule(
        hwaddrs(senders),
        (set) => `iifname . ether saddr ${set} ether type { arp, ip, ip6 } accept`,
      ),
      'drop',
    ],
    forward: [
      formatChainHook('filter', 'forward', -150),
      ...buildSetMatchRule(ids(receivers), (set) => `oifname ${set} goto received`),
      ...buildSetMatchRule(ids(senders), (set) => `iifname ${set} ${plain} meta mark set ${unjudged}`),
    ],
    received: [
      'ether type arp accept',
      'ether type != { ip, ip6 } drop',
      ...buildSetMatchRule(
        receivers.map(({ id, mark }) => `"${id}" : ${mark}`),
        (map) => `meta mark set oifname map ${map}`,
      ),
      // The map can miss during an update: see `buildGotoMapRules`.
      `meta mark & 0xff000000 != ${unjudged} drop`,
      'ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00 accept',
      // A flooded frame for another NIC is dropped, because rejecting it would send a reply in that NIC's name.
      ...buildSetMatchRule(hwaddrs(receivers), (set) => `oifname . ether daddr ${set} accept`),
      'drop',
    ],
    output: [
      formatChainHook('filter', 'output', -150),
      ...buildSetMatchRule(ids(receivers), (set) => `oifname ${set} goto routed`),
    ],
    // The host filters what it sends by the destination address, so that address must belong to the NIC.
    routed: [...renderRouted(receivers), 'drop'],
    // Drops frames that were never filtered, as when br_netfilter has been disabled.
    postrouting: [formatChainHook('filter', 'postrouting', -150), `${isUnjudged} drop`],
  };
}

function renderRouted(receivers: readonly Guarded[]): readonly string[] {
  return [
    ...['ether type arp', ...ofTheLink, ...leaseOffers].map((match) => `${match} accept`),
    ...ipFamilies.flatMap((family) =>
      buildSetMatchRule(
        receivers.flatMap((nic) =>
          filterByIpFamily(family, singleAddresses(nic)).map((one) => `"${nic.id}" . ${one}`),
        ),
        (set) => `oifname . ${family} daddr ${set} accept`,
      ),
    ),
    ...receivers.flatMap(({ id, routes }) =>
      routes.map((route) => `oifname "${id}" ${ipFamilyOf(route)} daddr ${route} accept`),
    ),
  ];
}

function renderEntries({ interface: name, ipv4, ipv6 }: Bridge, senders: readonly Guarded[]): Chains {
  const from = `iifname "${name}"`;
  const to = `oifname "${name}"`;
  const pass = (verdict: string, ...matches: readonly string[]) =>
    matches.map((match) => `${match} ${verdict}`);
  const subnets = [ipv4?.address, ipv6?.address].filter((one) => one !== undefined).map(canonicalSubnet);
  const own = 'fib daddr . iif type local';
  return {
    // The forward chain has an early priority, so that it runs before other rules read the packet mark.
    forward: [
      formatChainHook('filter', 'forward', -290),
      `${from} ${to} goto within`,
      // Otherwise an outside sender could impersonate any instance.
      ...subnets.map((subnet) => `iifname != "${name}" ${to} ${ipFamilyOf(subnet)} saddr ${subnet} drop`),
      ...pass('accept', ...answers),
      `${from} jump by_sender`,
      `${to} jump by_address`,
    ],
    within: ['jump judge_within', `${isUnjudged} meta mark set 0`],
    judge_within: [
      ...pass('return', ...answers, ...ofTheLink, ...leaseRequests, ...leaseOffers),
      'jump by_sender',
      'goto by_port',
    ],
    input: [
      formatChainHook('filter', 'input', -10),
      `iifname != "${name}" accept`,
      ...pass('accept', ...answers, ...ofTheLink, ...leaseRequests),
      ...pass('accept', `udp dport { 53, 67, 547 } ${own}`, `tcp dport 53 ${own}`),
      'jump by_sender',
    ],
    output: [
      formatChainHook('filter', 'output', -10),
      // In this hook, the output interface is still that of the address before DNAT.
      `${to} goto from_host`,
      'ct status dnat goto from_host',
    ],
    from_host: [...pass('accept', ...answers, ...ofTheLink, ...leaseOffers), 'jump by_address'],
    by_sender: buildGotoMapRules(
      'ether saddr',
      senders.map(({ hwaddr, chain }) => [hwaddr, chain]),
    ),
  };
}

/**
 * A member that forwards a connection to a NIC on another member masquerades it. So that member applies the ACLs
 * while it still knows the client's address, and the NIC's member trusts the result.
 */
function renderReceivers(
  nics: readonly LocalNic[],
  receivers: readonly Guarded[],
  { acls, forwards, memberAddresses }: NetworkPolicies,
): Chains {
  const local = new Set(nics.map(({ id }) => id));
  const guarding = acls.groups.filter(({ ingress }) => ingress.length > 0);
  const chainOf = new Map(
    guarding.flatMap(({ name, nics: ids }) => ids.map((id) => [id, groupChain(name, 'ingress')])),
  );
  const targets = forwards.flatMap(({ targets: all, ports }) =>
    all.filter(({ nic }) => chainOf.has(nic)).map((target) => ({ ...target, ports })),
  );
  const chainAt = new Map([
    ...targets.map(({ address, nic }) => [address, chainOf.get(nic) ?? ''] as const),
    ...receivers.flatMap((nic) => singleAddresses(nic).map((address) => [address, nic.chain] as const)),
  ]);
  const judged = targets
    .filter(({ nic }) => local.has(nic))
    .flatMap(({ address, ports }) => {
      const family = ipFamilyOf(address);
      const services = ports?.map(({ protocol, first, last, targetPort }) =>
        matchPorts(protocol, targetPort ?? first, targetPort ?? last),
      );
      return (services ?? ['']).flatMap((service) =>
        buildSetMatchRule(
          filterByIpFamily(family, memberAddresses),
          (set) => `${family} daddr ${address} ${service} ${family} saddr ${set} return`,
        ),
      );
    });
  return {
    by_port: [
      ...judged,
      `meta mark & 0xff000000 != ${unjudged} goto by_address`,
      `meta mark ${unjudged} goto by_address`,
      ...buildSetMatchRule(
        receivers.map(({ mark, chain }) => `${mark} : goto ${chain}`),
        (map) => `meta mark vmap ${map}`,
      ),
      'drop',
    ],
    by_address: [
      ...ipFamilies.flatMap((family) =>
        buildGotoMapRules(
          `${family} daddr`,
          [...chainAt].filter(([one]) => ipFamilyOf(one) === family),
        ),
      ),
      ...receivers.flatMap(({ routes, chain }) =>
        routes.map((route) => `${ipFamilyOf(route)} daddr ${route} goto ${chain}`),
      ),
    ],
  };
}

function singleAddresses({ addresses, otherAddresses, routes }: LocalNic): readonly string[] {
  return [...addresses, ...otherAddresses.filter((address) => !routes.includes(address))];
}
