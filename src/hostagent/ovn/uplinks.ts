import { physicalNetworkName } from '../../api/network/ovn.ts';
import { describeError } from '../../base/describe-error.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { CommandRunner } from '../exec/command.ts';
import { dropTable, loadRules } from '../drift/nft-table.ts';
import { listLinks, type Link } from '../system/list-links.ts';
import {
  buildChain,
  buildTable,
  runShellLines,
  hostIsolationLines,
  enforceTableIfLoaded,
} from './host-network.ts';
import { formatExternalIds, type RowWithExternalIds, type Switch } from './open-switch.ts';

export interface Uplink {
  /** The name of its Network. */
  readonly name: string;
  /** A Linux or Open vSwitch bridge, or an interface without an address. */
  readonly parent: string;
}

export interface UplinkDeps {
  readonly commands: CommandRunner;
  readonly vswitch: Switch;
  readonly links: ReadonlyMap<string, Link>;
  readonly tables: ReadonlyMap<string, string>;
}

export interface UplinkReport {
  readonly working: readonly string[];
  /** The entries of ovn-bridge-mappings. */
  readonly mappings: readonly string[];
  readonly problems: readonly string[];
}

const parentMark = 'muster-parent';

/**
 * Each uplink gets a bridge on the switch, whose internal port leads to the parent. A failed uplink does not
 * affect the others.
 */
export async function reconcileUplinks(
  deps: UplinkDeps,
  wanted: readonly Uplink[],
  signal: AbortSignal,
): Promise<UplinkReport> {
  const bridges = await deps.vswitch.list('Bridge', signal);
  const names = new Set(wanted.map(bridgeOf));
  for (const bridge of bridges.filter(({ name, marks }) => marks.has(parentMark) && !names.has(name)))
    await removeBridge(deps, bridge, signal);
  const report = { working: [] as string[], mappings: [] as string[], problems: [] as string[] };
  for (const uplink of wanted) {
    try {
      const parent = deps.links.get(uplink.parent);
      if (parent === undefined) throw new Error(`interface ${uplink.parent} not found`);
      const isOfSwitch = bridges.some(({ name }) => name === uplink.parent);
      if (!isOfSwitch) await connect(deps, bridgeOf(uplink), parent, signal);
      report.mappings.push(
        `${physicalNetworkName(uplink.name)}:${isOfSwitch ? uplink.parent : bridgeOf(uplink)}`,
      );
      if (!isOfSwitch && !parent.flags.includes('LOWER_UP')) throw new Error(`${uplink.parent} has no link`);
      report.working.push(uplink.name);
    } catch (error) {
      signal.throwIfAborted();
      report.problems.push(`uplink ${uplink.name}: ${describeError(error)}`);
    }
  }
  return report;
}

function bridgeOf({ name, parent }: Uplink): string {
  return `mu${sha256Hex(`${name}\n${parent}`).slice(0, 12)}`;
}

async function connect(deps: UplinkDeps, bridge: string, parent: Link, signal: AbortSignal): Promise<void> {
  const { commands, vswitch, links, tables } = deps;
  const isBridge = parent.linkinfo?.info_kind === 'bridge';
  const own = links.get(bridge);
  if (!isBridge && vswitch.datapathType === 'system') return takePort(deps, bridge, parent, signal);
  if (!isBridge) refuseUsed(parent);
  const isJoined = isBridge
    ? own?.master === parent.ifname
    : enforceTableIfLoaded(commands, tables, splice(bridge, own, parent));
  if (isJoined && own?.mtu === parent.mtu && own.flags.includes('UP')) return;
  // A high MAC address, because a Linux bridge without an explicit one adopts the lowest of its ports.
  const hwaddr = `fe:${(bridge.slice(2, 12).match(/../g) ?? []).join(':')}`;
  await vswitch.change(
    [
      ['--may-exist', 'add-br', bridge],
      ['set', 'Bridge', bridge, `datapath_type=${vswitch.datapathType}`, `other_config:hwaddr="${hwaddr}"`],
      [
        'set',
        'Bridge',
        bridge,
        ...formatExternalIds({ muster: isBridge ? 'bridged' : 'spliced', [parentMark]: parent.ifname }),
      ],
      ['set', 'Interface', bridge, `mtu_request=${parent.mtu}`],
    ],
    signal,
  );
  const set = (...words: string[]) =>
    commands.run({ program: 'ip', args: ['link', 'set', 'dev', ...words] }, signal);
  await runShellLines(commands, hostIsolationLines(bridge), signal);
  if (!isBridge) {
    await loadRules(
      commands,
      splice(bridge, (await listLinks(commands, signal)).get(bridge), parent).text,
      signal,
    );
    await set(parent.ifname, 'promisc', 'on', 'up');
  }
  await set(bridge, ...(isBridge ? ['master', parent.ifname] : []), 'up');
}

async function takePort(
  { commands, links, vswitch }: UplinkDeps,
  bridge: string,
  parent: Link,
  signal: AbortSignal,
): Promise<void> {
  if (!links.has(bridge) || parent.master !== 'ovs-system') {
    refuseUsed(parent);
    const marks = formatExternalIds({ muster: 'taken', [parentMark]: parent.ifname });
    await vswitch.change(
      [
        ['--may-exist', 'add-br', bridge],
        ['set', 'Bridge', bridge, ...marks],
        ['--may-exist', 'add-port', bridge, parent.ifname],
      ],
      signal,
    );
  }
  if (!parent.flags.includes('UP'))
    await commands.run({ program: 'ip', args: ['link', 'set', 'dev', parent.ifname, 'up'] }, signal);
}

/** Throws if the host uses the interface, because all its incoming traffic would go to OVN instead of the host. */
function refuseUsed({ ifname, master, addr_info: addresses = [] }: Link): void {
  const use = addresses.some(({ scope }) => scope === 'global')
    ? 'has an address'
    : master && `belongs to ${master}`;
  if (use !== undefined)
    throw new Error(`${ifname} ${use}; choose a bridge, or an interface that the host does not use`);
}

function tableOf(bridge: string): string {
  return `netdev muster_${bridge}`;
}

function splice(bridge: string, own: Link | undefined, parent: Link) {
  const chains = [
    buildChain('arriving', 'ingress', parent.ifname, [`fwd to "${bridge}"`]),
    buildChain('leaving', 'ingress', bridge, [`fwd to "${parent.ifname}"`]),
  ];
  return buildTable(tableOf(bridge), chains, [own?.ifindex, parent.ifindex].join());
}

async function removeBridge(
  { commands, vswitch, links }: UplinkDeps,
  { name, marks }: RowWithExternalIds,
  signal: AbortSignal,
): Promise<void> {
  const parent = marks.get(parentMark) ?? '';
  await loadRules(commands, dropTable(tableOf(name)), signal);
  if (marks.get('muster') === 'spliced' && links.has(parent))
    await commands.run({ program: 'ip', args: ['link', 'set', 'dev', parent, 'promisc', 'off'] }, signal);
  await vswitch.change([['--if-exists', 'del-br', name]], signal);
}
