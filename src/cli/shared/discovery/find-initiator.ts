import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import ipaddr from 'ipaddr.js';
import { systemClock } from '../../../base/clock.ts';
import { UsageError } from '../../../base/usage-error.ts';
import {
  discoveryGroup,
  discoveryPort,
  encodeDiscoveryQuery,
  parseAnnouncement,
  type Announcement,
  type JoinIntent,
  readLine,
} from './discovery-protocol.ts';
import { createSessionCipher } from './session-cipher.ts';

export interface FoundInitiator extends Announcement {
  readonly address: string;
}

export interface FindInitiatorOptions {
  /** The address of the interface to search on. */
  readonly host: string;
  /** Query only this address, for networks without multicast. */
  readonly initiatorAddress?: string;
  readonly timeoutMs: number;
}

const askEveryMs = 1_000;
const connectMs = 10_000;

/** Queries the local network until an initiator answers, and returns the first. The answer is not yet authenticated. */
export async function findInitiator({
  host,
  initiatorAddress,
  timeoutMs,
}: FindInitiatorOptions): Promise<FoundInitiator> {
  const target = initiatorAddress ?? discoveryGroup;
  const socket = createSocket({ type: isIPv4(target) ? 'udp4' : 'udp6', reuseAddr: true });
  const { promise, resolve, reject } = Promise.withResolvers<FoundInitiator>();
  socket.on('message', (datagram, { address }) => {
    const announcement = parseAnnouncement(datagram);
    if (announcement !== undefined) resolve({ ...announcement, address });
  });
  // Keep trying: the network may not be up yet.
  socket.on('error', () => undefined);
  socket.bind(0);
  await once(socket, 'listening');
  if (initiatorAddress === undefined) {
    try {
      socket.setMulticastInterface(host);
      socket.setBroadcast(true);
    } catch (error) {
      socket.close();
      throw new UsageError(`no interface of this host has the address ${host}: pass --address`, {
        cause: error,
      });
    }
  }
  // Also broadcast: switches drop multicast, and a host with its address on two interfaces may listen on the wrong one.
  const targets = initiatorAddress === undefined ? [target, ...findBroadcast(host)] : [target];
  const state = { cancelNext: (): void => undefined };
  const ask = (): void => {
    for (const one of targets) socket.send(encodeDiscoveryQuery(), discoveryPort, one, () => undefined);
    state.cancelNext = systemClock.after(askEveryMs, ask);
  };
  const cancelGiveUp = systemClock.after(timeoutMs, () => {
    const advice =
      initiatorAddress === undefined
        ? 'check that "muster cloud init" or "muster init --discover" is waiting on a host in this network, or pass --initiator-address ADDRESS'
        : 'check that "muster cloud init" or "muster init --discover" is waiting there';
    reject(new UsageError(`no answer within ${timeoutMs / 1_000} s: ${advice}`));
  });
  ask();
  try {
    return await promise;
  } finally {
    state.cancelNext();
    cancelGiveUp();
    socket.close();
  }
}

export interface AskForToken extends Pick<JoinIntent, 'address' | 'name'> {
  readonly passphrase: string;
  /** How long the user at the initiator may take to confirm. */
  readonly timeoutMs: number;
}

/** Returns a join token from the initiator. A valid response proves that the initiator knows the passphrase too. */
export async function askForToken(
  initiator: FoundInitiator,
  { passphrase, name, address, timeoutMs }: AskForToken,
): Promise<string> {
  const seal = await createSessionCipher(passphrase, initiator.sessionId);
  const nonce = randomBytes(16).toString('hex');
  const intent: JoinIntent = { nonce, name, address };
  const socket = connect({ host: initiator.address, port: initiator.port });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(connectMs) });
    socket.write(`${seal.close('to-initiator', intent)}\n`);
    const answer = await readLine(socket, AbortSignal.timeout(timeoutMs));
    if (answer === 'wrong')
      throw new UsageError(`wrong passphrase: it does not match the one that ${initiator.name} shows`);
    const verdict = seal.open('to-joiner', answer);
    if (verdict?.['nonce'] !== nonce) {
      throw new UsageError(
        `${initiator.address} does not know the passphrase, so it is not the host that shows it`,
      );
    }
    const { token, refusal } = verdict;
    if (typeof token === 'string') return token;
    throw new UsageError(`${initiator.name} refused this host: ${String(refusal)}`);
  } finally {
    socket.destroy();
  }
}

function findBroadcast(host: string): readonly string[] {
  const own = Object.values(networkInterfaces()).flatMap((found = []) => found);
  return own.flatMap(({ address, cidr }) =>
    address === host && isIPv4(host) && cidr !== null
      ? [ipaddr.IPv4.broadcastAddressFromCIDR(cidr).toString()]
      : [],
  );
}
