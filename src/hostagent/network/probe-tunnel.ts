import { createSocket } from 'node:dgram';
import { genevePort } from '../../api/network/ovn.ts';
import type { Clock } from '../../base/clock.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { NetworkSpec } from './driver.ts';

/** `unknown` if the tunnel carries small frames, but the peer's firewall drops the probes themselves. */
export type TunnelResult = 'blocked' | 'open' | 'tooLarge' | 'unknown';

export interface ProbeDeps {
  readonly clock: Clock;
  readonly commands: CommandRunner;
}

/** The first port of traceroute. Nothing listens there, so the peer's kernel responds, even while its musterd is stopped. */
const closedPort = 33_434;
// The kernel sends each host one such response per second.
const answerMs = 1_100;
const attempts = 3;

/** Sends packets of the network's full MTU to another member's address on the bridge. */
export async function probeTunnel(
  deps: ProbeDeps,
  network: Pick<NetworkSpec, 'interface' | 'mtu'>,
  address: string,
  signal: AbortSignal,
): Promise<TunnelResult> {
  const { interface: bridge, mtu } = network;
  const isIpv6 = address.includes(':');
  async function isAnswered(bytes: number): Promise<boolean> {
    for (let attempt = 0; attempt < attempts; attempt += 1)
      if (await send(deps.clock, isIpv6 ? `${address}%${bridge}` : address, bytes, signal)) return true;
    return false;
  }
  const neighbors = (verb: string): Promise<string> =>
    deps.commands.run({ program: 'ip', args: ['neigh', verb, 'to', address, 'dev', bridge] }, signal);
  const fullBytes = mtu - (isIpv6 ? 48 : 28);
  if (await isAnswered(fullBytes)) return 'open';
  // Resolving the address again tests the tunnel below the peer's IP firewall.
  await neighbors('flush');
  // The tunnel may have come back meanwhile.
  if (await isAnswered(1)) return (await isAnswered(fullBytes)) ? 'open' : 'tooLarge';
  // No entry at all means that nothing was sent, as on a host without IPv6.
  return /^$|REACHABLE/.test((await neighbors('show')).trim()) ? 'unknown' : 'blocked';
}

async function send(clock: Clock, address: string, bytes: number, signal: AbortSignal): Promise<boolean> {
  signal.throwIfAborted();
  const answer = Promise.withResolvers<boolean>();
  const family = address.includes(':') ? 6 : 4;
  // Node's own lookup drops the interface from an address if its name has an underscore.
  const socket = createSocket({
    type: `udp${family}`,
    lookup: (name, _options, done) => process.nextTick(done, null, name, family),
  });
  socket.on('error', (error) => {
    if (systemCodeOf(error) === 'ECONNREFUSED') answer.resolve(true);
  });
  socket.once('connect', () => socket.send(Buffer.alloc(bytes)));
  socket.connect(closedPort, address);
  const cancel = clock.after(answerMs, () => answer.resolve(false));
  try {
    return await raceWithAbort(answer.promise, signal);
  } finally {
    cancel();
    socket.close();
  }
}

/** Returns the likely cause and its remedy. */
export function explainTunnelFailure(result: 'blocked' | 'tooLarge', { mtu, tunnel }: NetworkSpec): string {
  if (result === 'tooLarge')
    return `packets of ${mtu} bytes are lost, and small ones pass; lower spec.bridge.mtu, or raise the MTU between the hosts`;
  const own = tunnel?.protocol === 'gre' ? 'GRE (IP protocol 47)' : `UDP port ${tunnel?.port ?? genevePort}`;
  const traffic =
    tunnel?.wireGuardPort === undefined
      ? own
      : `UDP port ${tunnel.wireGuardPort}, or ${own} inside WireGuard`;
  return `no packet passes; a firewall probably drops ${traffic}`;
}
