import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { NetworkRef, NetworkSpec, Piece, TunnelSpec } from '../driver.ts';
import type { Link } from '../list-links.ts';

/** Begins the id of a piece that is a tunnel; the name of its interface follows. */
export const tunnelPiece = 'tunnel/';

const markPrefix = 'muster-tunnel:';
const anybody = '00:00:00:00:00:00';

/** The names of a network's tunnels begin with this, so that rules can name them all. */
export function tunnelPrefix(network: Pick<NetworkRef, 'interface'>): string {
  return `mt${sha256Hex(network.interface).slice(0, 7)}`;
}

/**
 * Each as the lines for `ip` that make it, and behind an empty line those for `bridge`. VXLAN is one interface that sends to
 * all what it has not learnt the place of; GRE is one for each other member.
 */
export function renderTunnels(network: NetworkSpec): readonly Piece[] {
  const { tunnel } = network;
  if (tunnel === undefined) return [];
  const { id, local, port, remotes } = tunnel;
  const build = (ending: string, kind: string, floods: readonly string[]): Piece => {
    const name = tunnelPrefix(network) + ending;
    const text = [
      `link add dev ${name} mtu ${network.mtu} type ${kind}`,
      // It carries frames, and has nothing to say itself.
      `link set dev ${name} addrgenmode none master ${network.interface}`,
      '',
      ...floods.map((remote) => `fdb append ${anybody} dev ${name} dst ${remote}`),
    ].join('\n');
    return { id: tunnelPiece + name, text, digest: sha256Hex(text).slice(0, 16) };
  };
  if (tunnel.protocol === 'vxlan')
    return [build('vxlan', `vxlan id ${id} local ${local} dstport ${port}`, remotes)];
  return remotes.map((remote) => build(sha256Hex(remote).slice(0, 6), greKind(tunnel, remote), []));
}

function greKind({ id, local }: TunnelSpec, remote: string): string {
  const ends = `key ${id} local ${local} remote ${remote}`;
  // The option that limits nesting would take eight bytes of each packet.
  return local.includes(':') ? `ip6gretap ${ends} encaplimit none` : `gretap ${ends}`;
}

/** The digest of each, by the id of its piece. One that is half made, down or off its bridge has none that is wanted. */
export function findTunnels(links: readonly Link[], network: NetworkRef): ReadonlyMap<string, string> {
  const own = links.filter(({ ifname }) => ifname.startsWith(tunnelPrefix(network)));
  return new Map(
    own.map(({ ifname, ifalias = '', master, flags }) => [
      tunnelPiece + ifname,
      master === network.interface && flags.includes('UP') ? ifalias.slice(markPrefix.length) : 'loose',
    ]),
  );
}

/** Made again at each change: that takes milliseconds, and what it had learnt of a member that is gone goes with it. */
export async function putTunnel(commands: CommandRunner, piece: Piece, signal: AbortSignal): Promise<void> {
  const name = piece.id.slice(tunnelPiece.length);
  const [links = '', floods = ''] = `${piece.text}\n`.split('\n\n');
  const runBatch = (program: string, lines: string) =>
    commands.run({ program, args: ['-batch', '-'], input: { kind: 'text', text: `${lines}\n` } }, signal);
  await removeTunnel(commands, piece.id, signal);
  await runBatch('ip', links).catch(explain);
  if (floods !== '') await runBatch('bridge', floods.trim());
  await runBatch(
    'ip',
    `link set dev ${name} up\nlink set dev ${name} alias ${markPrefix}${piece.digest}`,
  ).catch(explain);
}

export async function removeTunnel(commands: CommandRunner, id: string, signal: AbortSignal): Promise<void> {
  const args = ['link', 'delete', 'dev', id.slice(tunnelPiece.length)];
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
