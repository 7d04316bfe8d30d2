import { join } from 'node:path';
import { genevePort } from '../../api/network/ovn.ts';
import {
  type ExpectationGroup,
  expectAddress,
  expectLink,
  expectSysctl,
  expectUp,
} from '../drift/expectation.ts';
import { HostError } from '../exec/host-error.ts';
import { ipFamilies, filterByIpFamily, buildSetMatchRule } from '../system/nft-syntax.ts';
import { loadRules } from '../drift/nft-table.ts';
import { listLinks, type Link } from '../system/list-links.ts';
import type { OvnTools } from './daemons.ts';
import {
  buildChain,
  buildTable,
  runShellLines,
  hostIsolationLines,
  type Table,
  expectHostIsolation,
} from './host-network.ts';
import type { Switch } from './open-switch.ts';

// Network names contain no underscore, so these names cannot collide with one.
export const guardTable = 'inet muster_ovn';
export const tunnelRedirectTable = 'netdev muster_ovn';
export const tunnelBridge = 'muster_tunnels';
const wire = 'muster_wire';
const inner = { address: '169.254.60.82', hwaddr: '02:00:00:00:60:81' };
const wireAddress = '169.254.60.81';
// Packets from the wire have a source address of this host, which the kernel accepts only with accept_local.
const wireSettings = Object.entries({ accept_local: 1, forwarding: 1, rp_filter: 2, send_redirects: 0 });

/**
 * Builds the rules that keep masqueraded traffic out of the tunnels. Tunnels trust the sender's address, and traffic
 * that a host masquerades has the host's address.
 */
export function buildTunnelGuard(tunnelAddresses: readonly string[]): Table {
  const chain = (name: string, priority: string, side: 'daddr' | 'saddr', match: string): string => {
    const rules = ipFamilies.flatMap((family) =>
      buildSetMatchRule(
        filterByIpFamily(family, tunnelAddresses),
        (set) => `udp dport ${genevePort} ${family} ${side} ${set} ${match} drop`,
      ),
    );
    return `chain ${name} {\n${[`type filter hook ${name} priority ${priority};`, ...rules].join('\n')}\n}`;
  };
  return buildTable(guardTable, [
    chain('forward', 'filter - 10', 'daddr', `iifname != "${wire}"`),
    // The kernel accepts tunnel packets at any address of a member, including the cluster's virtual address.
    chain('postrouting', 'srcnat + 10', 'saddr', 'ct status snat'),
  ]);
}

export interface TunnelRoute {
  readonly address: string;
  /** The interface that has the address. */
  readonly underlay: Link;
}

/**
 * With the userspace datapath, Open vSwitch terminates tunnels only on one of its own bridges that has the
 * tunnel address. Instead of moving the host's interface there, the bridge gets a passive copy of the address,
 * and the host forwards only the tunnel packets to it (ADR 136).
 */
export async function createTunnelRoute(
  tools: OvnTools,
  vswitch: Switch,
  detour: TunnelRoute,
  signal: AbortSignal,
): Promise<void> {
  const { commands } = tools;
  const { address, underlay } = detour;
  if (address.includes(':')) {
    const remedy =
      'load the kernel module openvswitch, or set an IPv4 address in spec.ovn.tunnelAddress of the Member';
    throw new HostError(
      'NotSupported',
      `using ${address} as the tunnel endpoint: the userspace datapath supports only IPv4; ${remedy}`,
    );
  }
  const mtu = `mtu_request=${underlay.mtu}`;
  const links = await listLinks(commands, signal);
  // The switch does not recreate an interface of its own that was deleted.
  if (!links.has(tunnelBridge) || !links.has(wire))
    await vswitch.change([['--if-exists', 'del-br', tunnelBridge]], signal);
  await vswitch.change(
    [
      ['--may-exist', 'add-br', tunnelBridge],
      [
        'set',
        'Bridge',
        tunnelBridge,
        'datapath_type=netdev',
        `other_config:hwaddr="${inner.hwaddr}"`,
        'external_ids:muster=tunnels',
      ],
      ['set', 'Interface', tunnelBridge, mtu],
      ['--may-exist', 'add-port', tunnelBridge, wire],
      ['set', 'Interface', wire, 'type=internal', mtu],
    ],
    signal,
  );
  await runShellLines(
    commands,
    [
      ...[tunnelBridge, wire].flatMap(hostIsolationLines),
      ...wireSettings.map(([name, value]) => `echo ${value} >/proc/sys/net/ipv4/conf/${wire}/${name}`),
      `ip -4 addr flush dev ${tunnelBridge}`,
      `ip addr add ${inner.address}/30 dev ${tunnelBridge} scope link noprefixroute`,
      // Since 24.03, OVN accepts tunnel packets only at the address that it has announced.
      `ip addr add ${address}/32 dev ${tunnelBridge} scope link noprefixroute`,
      `ip addr replace ${wireAddress}/32 dev ${wire} scope link`,
      `ip link set dev ${tunnelBridge} arp off up`,
      `ip link set dev ${wire} up`,
    ],
    signal,
  );
  await addRoute(tools, vswitch, signal);
  await loadRules(
    commands,
    buildTunnelRoute(detour, await listLinks(commands, signal), vswitch).text,
    signal,
  );
}

/** Retries, because the switch rejects the route until it has seen the bridge's address. */
async function addRoute(tools: OvnTools, vswitch: Switch, signal: AbortSignal): Promise<void> {
  const socket = join(
    vswitch.runDirectory,
    vswitch.isHosts ? `ovs-vswitchd.${vswitch.pid}.ctl` : 'vswitchd.ctl',
  );
  const args = [
    '--timeout=10',
    `--target=${socket}`,
    'ovs/route/add',
    '0.0.0.0/0',
    tunnelBridge,
    wireAddress,
  ];
  for (let left = 20; ; left -= 1) {
    try {
      await tools.commands.run({ program: 'ovs-appctl', args }, signal);
      return;
    } catch (error) {
      if (left === 0) throw error;
      await tools.clock.sleep(100, signal);
    }
  }
}

/**
 * This table is loaded last, so its presence proves that the detour is complete. Its digest includes the
 * switch's PID, because a restarted switch loses its route.
 */
export function buildTunnelRoute(
  { address, underlay }: TunnelRoute,
  links: ReadonlyMap<string, Link>,
  { pid }: Switch,
): Table {
  const rewrite = `ether daddr set ${inner.hwaddr}`;
  return buildTable(
    tunnelRedirectTable,
    [
      buildChain('arriving', 'ingress', underlay.ifname, [
        `meta pkttype host ip daddr ${address} udp dport ${genevePort} ${rewrite} fwd to "${wire}"`,
      ]),
      buildChain('leaving', 'ingress', wire, [`udp dport ${genevePort} ip saddr set ${address}`]),
    ],
    [pid, underlay.ifindex, underlay.mtu, links.get(wire)?.ifindex].join(),
  );
}

/** Returns what `createTunnelRoute` has set. Only that restores an address, because the switch loses its route with it. */
export function expectTunnelRoute(address: string): readonly ExpectationGroup[] {
  const links = [
    ...[tunnelBridge, wire].flatMap((name) => [expectLink(name), expectUp(name)]),
    ...[`${inner.address}/30`, `${address}/32`].map((one) => expectAddress(tunnelBridge, one)),
    expectAddress(wire, `${wireAddress}/32`),
  ];
  return [
    links.map((one) => ({ ...one, fix: undefined })),
    [...expectHostIsolation(tunnelBridge), expectSysctl(wire, 'ipv6', 'disable_ipv6', 1)],
    wireSettings.map(([name, value]) => expectSysctl(wire, 'ipv4', name, value)),
  ];
}
