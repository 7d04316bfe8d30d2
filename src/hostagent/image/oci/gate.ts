import { once } from 'node:events';
import { chown, open } from 'node:fs/promises';
import { createServer as createProxy, type IncomingMessage } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { systemClock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { portOf } from '../../../base/net/outbound/choose-proxy.ts';
import { findRoute, type UrlProvenance } from '../remote/find-route.ts';

/**
 * A local HTTP proxy that is the only network of a jailed skopeo, or of git behind a proxy. It keeps redirects from reaching
 * private addresses (ADR 52), and forwards to the configured proxy, whose credentials therefore never enter the jail.
 */
export interface EgressProxy extends AsyncDisposable {
  /** The jail's loopback ports that lead to the gate. The first is the proxy's. */
  readonly listeners: readonly number[];
  readonly countBytes: () => number;
  /** Returns why the last connection failed. The jailed program sees only a generic failure. */
  readonly findTrouble: () => Error | undefined;
}

export interface EgressProxyOptions {
  /** The jail's /etc directory, and its user. */
  readonly directory: string;
  readonly user: number;
  readonly server: URL;
  /** The servers that an administrator has configured. */
  readonly named: readonly URL[];
  /** Who chose the other servers, which determines the addresses allowed for them. */
  readonly others: UrlProvenance;
}

/** A connection to a server, or to the proxy that forwards plain HTTP requests to it. */
interface Far {
  readonly socket: Socket;
  /** Present if the connection leads to a proxy. */
  readonly proxyHeaders?: Readonly<Record<string, string>>;
}

const stalledMs = 30_000;
const maxConnections = 32;
const ignore = (): undefined => undefined;

export async function startEgressProxy(order: EgressProxyOptions): Promise<EgressProxy> {
  const { directory, user, server: main } = order;
  const sockets = new Set<Duplex>();
  const closed = new AbortController();
  const seen: { bytes: number; trouble?: Error } = { bytes: 0 };
  const keep = <T extends Duplex>(socket: T): T => {
    sockets.add(socket);
    return socket.on('error', ignore).once('close', () => sockets.delete(socket));
  };
  const serve = (
    near: Duplex,
    url: URL | null,
    isTunnel: boolean,
    use: (far: Far, url: URL) => void,
  ): void => {
    if (url === null) return void near.destroy();
    connect(order, url, isTunnel, closed.signal)
      .then((far) => {
        const socket = keep(far.socket).setTimeout(stalledMs, () => socket.destroy());
        if (near.destroyed) return void socket.destroy();
        near.once('close', () => socket.destroy());
        socket
          .once('close', () => near.end())
          .on('data', (chunk: Buffer) => (seen.bytes += chunk.length))
          .pipe(near);
        use(far, url);
      })
      .catch((error: unknown) => {
        seen.trouble = error as Error; // only Errors are thrown here
        near.destroy();
      });
  };
  const createHttpListener = (): Server =>
    createProxy((asked) => {
      serve(asked.socket, URL.parse(asked.url ?? '', main.origin), false, (far, url) =>
        relay(asked, url, far),
      );
    }).on('connect', ({ url = '' }: IncomingMessage, near: Duplex) => {
      serve(near, URL.parse(`https://${url}`), true, ({ socket }) => {
        near.write('HTTP/1.1 200 OK\r\n\r\n');
        near.pipe(socket);
      });
    });
  const listeners = new Map([[portOf(main) === 3_128 ? 3_129 : 3_128, createHttpListener()]]);
  // skopeo bypasses the proxy for loopback addresses, so the gate also listens on the server's port.
  if (/^(localhost|127\.[\d.]+)$/.test(main.hostname)) {
    const tunnel = (near: Socket): void => serve(near, main, true, ({ socket }) => near.pipe(socket));
    listeners.set(portOf(main), main.protocol === 'http:' ? createHttpListener() : createServer(tunnel));
  }
  // The sockets are bound through a directory descriptor, because a socket path is limited to about 100 bytes.
  const place = await open(directory, 'r');
  const close = async (): Promise<void> => {
    closed.abort();
    for (const server of listeners.values()) server.close();
    for (const socket of sockets) socket.destroy();
    await place.close();
  };
  try {
    for (const [port, server] of listeners) {
      const path = `/proc/self/fd/${place.fd}/door-${port}`;
      server.maxConnections = maxConnections;
      await once(server.on('connection', keep).on('error', ignore).listen(path), 'listening');
      await chown(path, user, user);
    }
  } catch (error) {
    await close();
    throw error;
  }
  return {
    listeners: [...listeners.keys()],
    countBytes: () => seen.bytes,
    findTrouble: () => seen.trouble,
    [Symbol.asyncDispose]: close,
  };
}

async function connect(
  { named, others }: EgressProxyOptions,
  url: URL,
  isTunnel: boolean,
  closed: AbortSignal,
): Promise<Far> {
  const { proxyAuthorizationHeaders, dial, dialProxy } = await import('../../../base/net/outbound/dial.ts');
  using deadline = createDeadline(systemClock, stalledMs, `connecting to ${url.host}`, closed);
  const { signal } = deadline;
  const isNamed = named.some((one) => one.hostname === url.hostname && portOf(one) === portOf(url));
  const route = await findRoute(url, isNamed ? 'administrator' : others, signal);
  const { proxy } = route;
  if (isTunnel || proxy === undefined) return { socket: await dial(url, route, signal) };
  return { socket: await dialProxy(proxy, signal), proxyHeaders: proxyAuthorizationHeaders(proxy) };
}

/** Forwards a plain HTTP request. The response is untrusted, and passes as bytes that are never parsed here. */
function relay(asked: IncomingMessage, url: URL, { socket, proxyHeaders }: Far): void {
  const { method = '', headersDistinct } = asked;
  const own = Object.entries(headersDistinct).filter(([name]) => !/^(connection|host|proxy-.*)$/.test(name));
  const headers = [...own, ...Object.entries({ host: url.host, connection: 'close', ...proxyHeaders })];
  const lines = headers.flatMap(([name, values = []]) =>
    [values].flat().map((value) => `${name}: ${value}\r\n`),
  );
  const target = `${proxyHeaders === undefined ? '' : url.origin}${url.pathname}${url.search}`;
  socket.write(`${method} ${target} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1');
  if (headersDistinct['transfer-encoding'] === undefined) return void asked.pipe(socket, { end: false });
  // Node has removed the chunk framing, which the header still announces.
  asked.on('data', (chunk: Buffer) => {
    for (const part of [`${chunk.length.toString(16)}\r\n`, chunk, '\r\n']) socket.write(part);
  });
  asked.once('end', () => socket.write('0\r\n\r\n'));
}
