import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFile, stat } from 'node:fs/promises';
import { isIP, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, getCACertificates, type SecureContext } from 'node:tls';
import type { Client } from 'undici';
import { refuseIfIsolated } from '../../isolation.ts';
import { raceWithAbort } from '../../race-with-abort.ts';
import { hostOf, portOf, type HttpProxy } from './choose-proxy.ts';
import { connectTcp } from './connect-tcp.ts';

/** How a server is reached. */
export interface Route {
  readonly proxy?: HttpProxy | undefined;
  /** For a direct connection: the addresses that the caller has validated. The default is those from the host's resolver. */
  readonly addresses?: readonly LookupAddress[] | undefined;
}

const debianBundle = '/etc/ssl/certs/ca-certificates.crt';
// Parsing the store takes tens of milliseconds.
const cached: { version?: number; context?: SecureContext } = {};

/** Returns a byte stream to the host and port of `url`, without TLS: direct, or a CONNECT tunnel. */
export async function dial(url: URL, { proxy, addresses }: Route, signal: AbortSignal): Promise<Socket> {
  refuseIfIsolated(`contact ${url.host}`);
  if (proxy === undefined) {
    const found = addresses ?? (await raceWithAbort(lookup(hostOf(url), { all: true }), signal));
    return connectTcp(found, portOf(url), signal);
  }
  const path = `${url.hostname}:${portOf(url)}`;
  const connection = await dialProxy(proxy, signal);
  const client = await createHttpClient(connection);
  try {
    const headers = { host: path, ...proxyAuthorizationHeaders(proxy) };
    const { statusCode, socket } = await client.connect({ path, headers, signal }).catch((cause: unknown) => {
      throw new Error(`the proxy ${proxy.origin} did not connect to ${path}`, { cause });
    });
    socket.on('error', () => undefined);
    if (statusCode >= 200 && statusCode < 300) return connection;
    socket.destroy();
    throw describeRefusal(proxy, statusCode, path);
  } finally {
    void client.destroy();
  }
}

/** Returns a connection to the proxy itself. */
export async function dialProxy({ origin }: HttpProxy, signal: AbortSignal): Promise<Socket> {
  const url = new URL(origin);
  try {
    return await startTlsIfHttps(await dial(url, {}, signal), url, undefined, signal);
  } catch (cause) {
    throw new Error(`cannot connect to the proxy ${origin}`, { cause });
  }
}

/** Starts TLS if `url` is https. `caBundle` replaces the host's CAs. */
export async function startTlsIfHttps(
  socket: Socket,
  url: URL,
  caBundle: string | undefined,
  signal: AbortSignal,
): Promise<Socket> {
  if (url.protocol !== 'https:') return socket;
  const host = hostOf(url);
  try {
    const secured = connectTls({
      socket,
      host,
      ALPNProtocols: ['http/1.1'],
      ...(isIP(host) === 0 && { servername: host }),
      ...(caBundle === undefined ? { secureContext: await loadHostCas() } : { ca: caBundle }),
    }).on('error', () => undefined);
    await once(secured, 'secureConnect', { signal });
    return secured;
  } catch (error) {
    socket.destroy();
    signal.throwIfAborted();
    // Removes Node's advice to pass a Node flag, which would not help the user.
    if (error instanceof Error) error.message = error.message.replace(/; if the root CA is installed.*/s, '');
    throw new Error(`TLS handshake with ${url.host} failed`, { cause: error });
  }
}

/** Loads undici on first use: it is over a megabyte of code, and many members never call out. */
export async function createHttpClient(socket: Socket): Promise<Client> {
  return (await import('./socket-client.ts')).createSocketClient(socket);
}

export function proxyAuthorizationHeaders({ credentials }: HttpProxy): Readonly<Record<string, string>> {
  if (credentials === undefined) return {};
  const pair = Buffer.from(`${credentials.username}:${credentials.password}`);
  return { 'proxy-authorization': `Basic ${pair.toString('base64')}` };
}

export function describeRefusal({ origin, credentials }: HttpProxy, status: number, target: string): Error {
  const login = credentials === undefined ? 'it requires credentials' : 'it rejected the credentials';
  const why = status === 407 || status === 401 ? `: ${login}` : '';
  return new Error(`the proxy ${origin} answered ${status} for ${target}${why}`);
}

/** Trusts the host's store and NODE_EXTRA_CA_CERTS; Node's built-in list only on a host that has no store. */
async function loadHostCas(): Promise<SecureContext> {
  const version = (await stat(debianBundle).catch(() => undefined))?.ctimeMs ?? 0;
  if (cached.context !== undefined && cached.version === version) return cached.context;
  // Node reads the store once per process. Reading the bundle too lets update-ca-certificates add a CA without a restart.
  const bundle = await readFile(debianBundle, 'utf8').catch(() => '');
  const store = [bundle, ...getCACertificates('system')].filter((pem) => pem !== '');
  const ca = [...(store.length > 0 ? store : getCACertificates('bundled')), ...getCACertificates('extra')];
  const context = createSecureContext({ ca });
  Object.assign(cached, { version, context });
  return context;
}
