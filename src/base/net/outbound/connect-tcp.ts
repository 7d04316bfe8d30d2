import type { LookupAddress } from 'node:dns';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { systemClock } from '../../clock.ts';

const staggerMs = 250;
const maxAddresses = 16;

/**
 * Connects to the address that answers first (RFC 8305). Node's autoSelectFamily abandons an attempt when it starts the
 * next one, so it cannot reach a distant server if the last address is unreachable. Here earlier attempts continue.
 */
export async function connectTcp(
  addresses: readonly LookupAddress[],
  port: number,
  signal: AbortSignal,
): Promise<Socket> {
  const decided = new AbortController();
  const until = AbortSignal.any([signal, decided.signal]);
  const sockets: Socket[] = [];
  const attempt = async (host: string): Promise<Socket> => {
    until.throwIfAborted();
    const socket = connect({ host, port, noDelay: true }).on('error', () => undefined);
    sockets.push(socket);
    await once(socket, 'connect', { signal: until });
    return socket;
  };
  let turn: Promise<unknown> = Promise.resolve();
  const attempts = alternateFamilies(addresses).map(({ address }) => {
    const connected = turn.then(() => attempt(address));
    // Start the next address after the stagger delay, or at once if this attempt fails.
    turn = turn
      .then(() => {
        const delay = systemClock.sleep(staggerMs, until);
        return Promise.race([delay, connected.then(() => delay)]);
      })
      .catch(() => undefined);
    return connected;
  });
  const [result] = await Promise.allSettled([Promise.any(attempts)]);
  decided.abort();
  for (const socket of sockets) if (result.status === 'rejected' || socket !== result.value) socket.destroy();
  if (result.status === 'fulfilled') return result.value;
  signal.throwIfAborted();
  throw new AggregateError((result.reason as AggregateError).errors, ''); // Promise.any's error type
}

function alternateFamilies(addresses: readonly LookupAddress[]): readonly LookupAddress[] {
  const preferred = addresses.filter(({ family }) => family === addresses[0]?.family);
  const others = addresses.filter((address) => !preferred.includes(address));
  return addresses
    .flatMap((_, index) => [preferred[index], others[index]])
    .filter((address) => address !== undefined)
    .slice(0, maxAddresses);
}
