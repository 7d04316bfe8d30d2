import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { NetworkRef, NetworkSpec, NetworkComponent, TunnelSpec } from '../driver.ts';
import type { Link } from '../../system/list-links.ts';
import { tunnelAliasPrefix } from '../../shared/network-names.ts';

/** The ID prefix of tunnel pieces. The interface name follows it. */
export const tunnelComponentPrefix = 'tunnel/';

const groFlushNs = 100_000;
/** The forwarding entries for this address name the peers that get broadcasts. */
export const floodHwaddr = '00:00:00:00:00:00';

/** The common prefix of a network's tunnel names, so that one rule can match them all. */
export function tunnelPrefix(network: Pick<NetworkRef, 'interface'>): string {
  return `mt${sha256Hex(network.interface).slice(0, 7)}`;
}

/**
 * Each piece's text is the `ip` batch that creates the tunnel, an empty line, and the `bridge` batch. VXLAN uses
 * one interface, which floods unknown destinations to all members. GRE uses one interface per other member.
 */
export function renderTunnels(network: NetworkSpec): readonly NetworkComponent[] {
  const { tunnel } = network;
  if (tunnel === undefined) return [];
  const { id, local, port, remotes } = tunnel;
  const build = (ending: string, kind: string, floods: readonly string[]): NetworkComponent => {
    const name = tunnelPrefix(network) + ending;
    const text = [
      `link add dev ${name} mtu ${network.mtu} type ${kind}`,
      // The tunnel only carries frames, and needs no address of its own.
      `link set dev ${name} addrgenmode none master ${network.interface}`,
      '',
      ...floods.map((remote) => `fdb append ${floodHwaddr} dev ${name} dst ${remote}`),
    ].join('\n');
    return { id: tunnelComponentPrefix + name, text, digest: sha256Hex(text).slice(0, 16) };
  };
  if (tunnel.protocol === 'vxlan')
    return [build('vxlan', `vxlan id ${id} local ${local} dstport ${port}`, remotes)];
  return remotes.map((remote) => build(sha256Hex(remote).slice(0, 6), greKind(tunnel, remote), []));
}

function greKind({ id, local }: TunnelSpec, remote: string): string {
  const ends = `key ${id} local ${local} remote ${remote}`;
  // The encapsulation limit option would take eight bytes of each packet.
  return local.includes(':') ? `ip6gretap ${ends} encaplimit none` : `gretap ${ends}`;
}

/** Returns each tunnel's digest by piece ID. A tunnel that is incomplete, down or off its bridge matches no wanted digest. */
export function findTunnels(links: readonly Link[], network: NetworkRef): ReadonlyMap<string, string> {
  const own = links.filter(({ ifname }) => ifname.startsWith(tunnelPrefix(network)));
  return new Map(
    own.map(({ ifname, ifalias = '', master, flags }) => [
      tunnelComponentPrefix + ifname,
      master === network.interface && flags.includes('UP')
        ? ifalias.slice(tunnelAliasPrefix.length)
        : 'loose',
    ]),
  );
}

/** Recreates the tunnel on each change. That takes milliseconds, and drops the entries learned from a removed member. */
export async function putTunnel(
  commands: CommandRunner,
  { tunnel }: NetworkSpec,
  piece: NetworkComponent,
  signal: AbortSignal,
): Promise<void> {
  const name = piece.id.slice(tunnelComponentPrefix.length);
  const [links = '', floods = ''] = `${piece.text}\n`.split('\n\n');
  const runBatch = (program: string, lines: string) =>
    commands.run({ program, args: ['-batch', '-'], input: { kind: 'text', text: `${lines}\n` } }, signal);
  await removeTunnel(commands, piece.id, signal);
  await runBatch('ip', links).catch(explain);
  if (floods !== '') await runBatch('bridge', floods.trim());
  if (tunnel?.outerRemotes !== undefined) await delayReceiveFlush(commands, name, signal);
  await runBatch(
    'ip',
    `link set dev ${name} up\nlink set dev ${name} alias ${tunnelAliasPrefix}${piece.digest}`,
  ).catch(explain);
}

/**
 * wireguard-go delivers packets one at a time, so GRO would merge none, and each would cross the bridge and be acknowledged on its
 * own. Only speed depends on this. The setting exists only in /sys, which may show another network namespace.
 */
async function delayReceiveFlush(commands: CommandRunner, name: string, signal: AbortSignal): Promise<void> {
  const script = `[ -e "$0" ] || mount -t sysfs sysfs /sys; echo ${groFlushNs} >"$0"`;
  const args = ['--mount', 'sh', '-ec', script, `/sys/class/net/${name}/gro_flush_timeout`];
  await commands.run({ program: 'unshare', args }, signal).catch(() => signal.throwIfAborted());
}

export async function removeTunnel(commands: CommandRunner, id: string, signal: AbortSignal): Promise<void> {
  const args = ['link', 'delete', 'dev', id.slice(tunnelComponentPrefix.length)];
  await commands.run({ program: 'ip', args }, signal).catch((error: unknown) => {
    if (!isHostError(error, 'CommandFailed') || !error.message.includes('Cannot find device')) throw error;
  });
}

const advice = [
  [
    /Unknown device type|not supported/,
    'the kernel lacks its module (vxlan, ip_gre or ip6_gre); choose another spec.bridge.mode',
  ],
  [/already exists|File exists/, 'another tunnel on this host uses its ID; set another spec.bridge.tunnelId'],
  [/already in use/, 'another program on this host uses its UDP port; set another spec.bridge.tunnelPort'],
] as const;

function explain(cause: unknown): never {
  const known = advice.find(([words]) => isHostError(cause, 'CommandFailed') && words.test(cause.message));
  throw known === undefined
    ? cause
    : new HostError('NotSupported', `creating a tunnel: ${known[1]}`, { cause });
}
