import { once } from 'node:events';
import { chown, open } from 'node:fs/promises';
import { createServer as createProxy, type IncomingMessage } from 'node:http';
import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { HostError } from '../../exec/host-error.ts';
import { isPublicAddress } from '../remote/is-public-address.ts';
import { lookUpPublic, refuseAddress } from '../remote/open-url.ts';

/** All that skopeo has of the network: a proxy that holds it to ADR 52, wherever a registry or an image sends it. */
export interface Gate extends AsyncDisposable {
  /** The ports that lead here from the loopback of the jail. The first is that of the proxy. */
  readonly doors: readonly number[];
  readonly countBytes: () => number;
  /** Why the last connection could not be made; skopeo learns no more than that it failed. */
  readonly findTrouble: () => Error | undefined;
}

export interface GateOrder {
  /** The /etc of the jail, and who runs in it. */
  readonly folder: string;
  readonly user: number;
  readonly registry: URL;
  /** The servers that an administrator has named. */
  readonly named: readonly URL[];
}

const stalledMs = 30_000;
const mostConnections = 32;
const ignore = (): undefined => undefined;

export async function openGate({ folder, user, registry, named }: GateOrder): Promise<Gate> {
  const sockets = new Set<Duplex>();
  const seen: { bytes: number; trouble?: Error } = { bytes: 0 };
  const keep = <T extends Duplex>(socket: T): T => {
    sockets.add(socket);
    return socket.on('error', ignore).once('close', () => sockets.delete(socket));
  };
  const dial = (url: URL | null): Socket | undefined => {
    if (url === null) return undefined;
    const host = url.hostname.replace(/^\[|\]$/g, '');
    const isNamed = named.some((one) => one.hostname === url.hostname && portOf(one) === portOf(url));
    if (!isNamed && isIP(host) !== 0 && !isPublicAddress(host)) {
      seen.trouble = refuseAddress(host);
      return undefined;
    }
    const far = connect({
      host,
      port: portOf(url),
      timeout: stalledMs,
      ...(isNamed ? {} : { lookup: lookUpPublic }),
    });
    far.once('timeout', () =>
      far.destroy(new HostError('Unavailable', `${url.host} has not answered for ${stalledMs} ms`)),
    );
    // One that was made may be idle and no trouble at all. Of any other end skopeo has its own words.
    const note = (error: Error): void => void (seen.trouble = error);
    far.once('error', note).once('connect', () => far.off('error', note));
    return keep(far).on('data', (chunk: Buffer) => (seen.bytes += chunk.length));
  };
  const proxy = createProxy((asked) => {
    const url = URL.parse(asked.url ?? '');
    relay(asked, url, dial(url));
  });
  proxy.on('connect', ({ url = '' }: IncomingMessage, near: Duplex) => {
    join(near, dial(URL.parse(`https://${url}`)), 'HTTP/1.1 200 OK\r\n\r\n');
  });
  const doors = new Map<number, Server>([[portOf(registry) === 3_128 ? 3_129 : 3_128, proxy]]);
  // For its own loopback skopeo asks no proxy.
  if (/^(localhost|127\.[\d.]+)$/.test(registry.hostname))
    doors.set(
      portOf(registry),
      createServer((near) => join(near, dial(registry), '')),
    );
  // The path of a socket has room for about a hundred bytes.
  const place = await open(folder, 'r');
  const close = async (): Promise<void> => {
    for (const server of doors.values()) server.close();
    for (const socket of sockets) socket.destroy();
    await place.close();
  };
  try {
    for (const [port, server] of doors) {
      const path = `/proc/self/fd/${place.fd}/door-${port}`;
      server.maxConnections = mostConnections;
      await once(server.on('connection', keep).on('error', ignore).listen(path), 'listening');
      await chown(path, user, user);
    }
  } catch (error) {
    await close();
    throw error;
  }
  return {
    doors: [...doors.keys()],
    countBytes: () => seen.bytes,
    findTrouble: () => seen.trouble,
    [Symbol.asyncDispose]: close,
  };
}

function portOf({ port, protocol }: URL): number {
  return port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port);
}

function join(near: Duplex, far: Socket | undefined, greeting: string): void {
  if (far === undefined) return void near.destroy();
  far.once('connect', () => {
    near.write(greeting);
    near.pipe(far).pipe(near);
  });
  far.once('close', () => near.end());
  near.once('close', () => far.destroy());
}

/** What is not encrypted comes as a request with the whole url. The answer is anybody's, and passes as bytes that are never parsed here. */
function relay(
  { method = '', headersDistinct, socket }: IncomingMessage,
  url: URL | null,
  far: Socket | undefined,
): void {
  if (url === null || far === undefined) return void socket.destroy();
  const headers = Object.entries({ ...headersDistinct, connection: ['close'] });
  const lines = headers.flatMap(([name, values]) => values.map((value) => `${name}: ${value}\r\n`));
  far.write(`${method} ${url.pathname}${url.search} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1');
  far.once('close', () => socket.end()).pipe(socket);
  socket.once('close', () => far.destroy());
}
