import type { Socket } from 'node:net';
import { pipeline, Transform, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { Dispatcher } from 'undici';
import { systemClock } from '../../clock.ts';
import { createDeadline } from '../../deadline.ts';
import { systemCodeOf } from '../../system-code-of.ts';
import type { HttpProxy } from './choose-proxy.ts';
import {
  proxyAuthorizationHeaders,
  createHttpClient,
  describeRefusal,
  dial,
  dialProxy,
  startTlsIfHttps,
  type Route,
} from './dial.ts';

export interface OutboundLimits {
  /** CAs in PEM that replace those of the host. */
  readonly caBundle?: string | undefined;
  /** Requests gzip and decodes it. Without it the body is byte-exact, whatever its Content-Encoding. */
  readonly gzip?: boolean;
  /** Limit of the body after decoding. Default none, for callers that stream it and count. */
  readonly maxBytes?: number;
  /** How long the server may be silent, and how long connecting may take. Default 30 s. */
  readonly idleMs?: number;
}

export interface OutboundRequest extends OutboundLimits, Route {
  readonly method?: string;
  /** The request headers. Their names must be in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  readonly signal: AbortSignal;
}

export interface OutboundResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** The response body. The caller must read it to its end or destroy it, either of which closes the connection. */
  readonly body: Readable;
}

export class TooLongError extends Error {
  override readonly name = 'TooLongError';
}

/** Sends one request on a connection of its own, so that nothing stays open in an idle member. Follows no redirect. */
export async function sendRequest(url: URL, request: OutboundRequest): Promise<OutboundResponse> {
  const { idleMs = 30_000, signal } = request;
  // Plain HTTP is forwarded, not tunnelled: proxies usually allow CONNECT only to port 443.
  const forwarder = url.protocol === 'http:' ? request.proxy : undefined;
  const socket = await connect(url, request, idleMs);
  const client = await createHttpClient(socket);
  const close = (): void => {
    void client.destroy();
    socket.destroy();
  };
  try {
    const options = buildOptions(url, request, forwarder);
    const answer = await client.request({ ...options, headersTimeout: idleMs, bodyTimeout: idleMs });
    answer.body.on('error', () => undefined);
    if (forwarder !== undefined && answer.statusCode === 407) throw describeRefusal(forwarder, 407, url.host);
    const response = decode(answer, request);
    return { ...response, body: limit(response.body, request, idleMs).once('close', close) };
  } catch (error) {
    close();
    signal.throwIfAborted();
    throw explain(error, idleMs);
  }
}

function buildOptions(
  url: URL,
  { method = 'GET', gzip = false, headers, body, signal }: OutboundRequest,
  forwarder: HttpProxy | undefined,
): Dispatcher.RequestOptions {
  return {
    method,
    signal,
    body: body ?? null,
    reset: true,
    path: `${forwarder === undefined ? '' : url.origin}${url.pathname}${url.search}`,
    headers: {
      'user-agent': 'muster',
      'accept-encoding': gzip ? 'gzip' : 'identity',
      ...headers,
      host: url.host,
      ...(forwarder && proxyAuthorizationHeaders(forwarder)),
    },
  };
}

function decode(answer: Dispatcher.ResponseData, { gzip, method }: OutboundRequest): OutboundResponse {
  const { statusCode: status, body } = answer;
  const headers = Object.fromEntries(
    Object.entries(answer.headers).map(([name, value]) => [name, [value ?? []].flat().join(', ')]),
  );
  const hasBody = method !== 'HEAD' && status !== 204 && status !== 304;
  if (gzip !== true || !hasBody || !/^(x-)?gzip$/i.test(headers['content-encoding'] ?? ''))
    return { status, headers, body };
  delete headers['content-encoding'];
  delete headers['content-length'];
  return { status, headers, body: pipeline(body, createGunzip(), () => undefined) };
}

async function connect(url: URL, request: OutboundRequest, idleMs: number): Promise<Socket> {
  const { proxy, caBundle } = request;
  const via = proxy === undefined ? '' : ` through the proxy ${proxy.origin}`;
  using deadline = createDeadline(systemClock, idleMs, `connecting to ${url.host}${via}`, request.signal);
  const { signal } = deadline;
  try {
    if (proxy !== undefined && url.protocol === 'http:') return await dialProxy(proxy, signal);
    return await startTlsIfHttps(await dial(url, request, signal), url, caBundle, signal);
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
}

function limit(source: Readable, { maxBytes = Infinity }: OutboundLimits, idleMs: number): Readable {
  let bytes = 0;
  const limited = new Transform({
    transform(chunk: Buffer, _, done) {
      bytes += chunk.length;
      done(
        bytes > maxBytes ? new TooLongError(`the response is larger than ${maxBytes} bytes`) : null,
        chunk,
      );
    },
  });
  source.on('error', (error) => limited.destroy(explain(error, idleMs))).pipe(limited);
  // Error events are ignored: an active reader gets the error from its read, and a reader that has stopped does not need it.
  return limited.on('error', () => undefined).once('close', () => source.destroy());
}

function explain<T>(error: T, idleMs: number): Error | T {
  const code = systemCodeOf(error) ?? '';
  if (/^UND_ERR_(HEADERS|BODY)_TIMEOUT$/.test(code))
    return new Error(`the server sent nothing for ${idleMs} ms`);
  return code.startsWith('Z_') ? new Error('the response is not valid gzip', { cause: error }) : error;
}
