import { once } from 'node:events';
import {
  request,
  type Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
} from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../../api/api-error.ts';
import { controllersGroup, membersGroup } from '../../api/names.ts';
import { proxyUpgradedConnection } from '../../base/net/proxy-upgraded-connection.ts';
import { asUpgrade } from '../../apiserver/http/upgrade.ts';
import type { SubresourceRequest } from '../../apiserver/subresources/streamed-subresource.ts';
import { describeError } from '../../base/describe-error.ts';

// The idle timeout, longer than the other cluster's request timeout. A request with a body has no limit on its total time.
const silenceMs = 150_000;
// The size limit of a buffered response, large enough for the longest lists. A watch that exceeds it is restarted.
const maxKeptBytes = 64 * 2 ** 20;

export interface ProxyTarget {
  readonly name: string;
  readonly agent: Agent;
  /** Identifies the connection pool, so that connections to a previously preferred member are not reused. */
  readonly preferred: string;
}

// An allowlist, because headers that identify the caller (a token, a cookie, the leader's term) apply to one cluster only.
const passedOn =
  /^(?:accept|content-type|range|user-agent|x-stream-protocol-version|sec-websocket-(?:key|protocol|version)|muster-(?!leader-term$|forwarded-by$).+)$/;
// Location is dropped, so that a hostile cluster cannot redirect a client, with its credentials, to another path of ours.
const passedBack =
  /^(?:content-(?:length|range|type)|retry-after|warning|x-stream-protocol-version|sec-websocket-(?:accept|protocol)|muster-.+)$/;
// Keeps a browser from running the other cluster's response as a page of our origin.
const harmless = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };

/** The number of path segments in the prefix `/apis/muster.dev/v1alpha1/clusterlinks/NAME/proxy`. */
const ownSegments = 6;

/** Proxies one request to the other cluster, streaming in both directions. */
export async function proxyToLinkedCluster(
  asked: SubresourceRequest,
  { name, agent, preferred }: ProxyTarget,
): Promise<void> {
  const { request: incoming, response, signal, verb } = asked;
  const { method = 'GET', url = '/' } = incoming;
  const upgrade = asUpgrade(response);
  if (upgrade !== undefined && verb !== 'create')
    throw apiError('BadRequest', 'this path does not support protocol upgrades');
  // Forward no bytes after a request without a body: the other cluster would parse them as a second request.
  const hasBody = upgrade === undefined && method !== 'GET' && method !== 'HEAD';
  const headers = {
    ...proxyRequestHeaders(incoming.headers, { hasBody, isUpgrade: upgrade !== undefined }),
    host: preferred,
  };
  const outgoing = request({ agent, host: preferred, method, path: proxiedPathOf(url), headers, signal });
  outgoing.on('error', () => undefined); // errors surface while waiting for the response or reading it
  outgoing.setTimeout(silenceMs, () => outgoing.destroy(new Error('it stopped responding')));
  try {
    // Do not use `pipeline`: a rejection can arrive before the body ends, and must still reach the client.
    if (hasBody) incoming.pipe(outgoing).flushHeaders();
    else outgoing.end();
    const [answer, socket, head] = await waitForAnswer(outgoing, name, signal);
    // A watch, a log or a shell may be idle for hours.
    if (!hasBody) (socket ?? answer.socket).setTimeout(0);
    await (socket === undefined ? passAnswer(answer, asked) : passUpgrade({ answer, socket, head }, asked));
  } finally {
    // The connection is reused only if both the request and the response were complete.
    outgoing.destroy();
    incoming.unpipe().resume();
  }
}

async function waitForAnswer(
  outgoing: ClientRequest,
  name: string,
  signal: AbortSignal,
): Promise<[IncomingMessage, Socket?, Buffer?]> {
  try {
    return await Promise.race([
      once(outgoing, 'response', { signal }) as Promise<[IncomingMessage]>, // the events' argument types
      once(outgoing, 'upgrade', { signal }) as Promise<[IncomingMessage, Socket, Buffer]>,
    ]);
  } catch (error) {
    signal.throwIfAborted();
    throw apiError('ServiceUnavailable', `cannot reach the cluster of link ${name}: ${describeError(error)}`);
  }
}

async function passUpgrade(
  {
    answer,
    socket,
    head,
  }: { readonly answer: IncomingMessage; readonly socket: Socket; readonly head: Buffer | undefined },
  { request: { headers }, response, signal }: SubresourceRequest,
): Promise<void> {
  const upgrade = asUpgrade(response);
  if (upgrade === undefined) {
    socket.destroy();
    throw apiError('ServiceUnavailable', 'the other cluster switched protocols unexpectedly');
  }
  signal.addEventListener('abort', () => socket.destroy(), { once: true });
  const passed = {
    connection: 'Upgrade',
    upgrade: headers.upgrade ?? '',
    ...proxyResponseHeaders(answer.headers),
  };
  await proxyUpgradedConnection(upgrade, {
    answer: { rawHeaders: Object.entries(passed).flat() },
    socket,
    head,
  });
}

async function passAnswer(answer: IncomingMessage, asked: SubresourceRequest): Promise<void> {
  const { response, signal } = asked;
  const { statusCode = 0 } = answer;
  // Do not forward a 401, which the client would take for a rejection of its own credentials.
  if (statusCode === 401) throw apiError('ServiceUnavailable', 'the other cluster does not know this link');
  response.writeHead(
    statusCode >= 200 && statusCode < 600 ? statusCode : 502,
    proxyResponseHeaders(answer.headers),
  );
  response.flushHeaders();
  await pipeline(answer, limitTo(isKeptWhole(asked, statusCode) ? maxKeptBytes : Infinity), response, {
    signal,
    end: false,
  });
  const trailers = Object.entries(answer.trailers).filter(([name]) => name.startsWith('muster-'));
  if (trailers.length > 0) response.addTrailers(Object.fromEntries(trailers));
  response.end();
}

/** Whether a member's own component will buffer the response. That applies to objects and errors, but not to disks. */
function isKeptWhole({ user, request: { headers } }: SubresourceRequest, code: number): boolean {
  const isOwn = user.groups.includes(controllersGroup) || user.groups.includes(membersGroup);
  return isOwn && (headers.accept === 'application/json' || code !== 200);
}

function limitTo(maxBytes: number) {
  return async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      if (bytes > maxBytes) throw new Error(`the response is longer than ${maxBytes} bytes`);
      yield chunk;
    }
  };
}

/** Returns the path and query after `/proxy`, parsed the same way as for authorization. */
export function proxiedPathOf(target: string): string {
  const { pathname, search } = new URL(`https://localhost${target}`);
  const segments = pathname.split('/').filter((segment) => segment !== '');
  return `/${segments.slice(ownSegments).join('/')}${search}`;
}

export function proxyRequestHeaders(
  headers: IncomingHttpHeaders,
  { hasBody, isUpgrade }: { readonly hasBody: boolean; readonly isUpgrade: boolean },
): Record<string, string> {
  return {
    ...pick(headers, passedOn),
    ...(hasBody ? { 'transfer-encoding': 'chunked' } : {}),
    ...(isUpgrade ? { connection: 'Upgrade', upgrade: headers.upgrade ?? '' } : {}),
  };
}

export function proxyResponseHeaders(headers: IncomingHttpHeaders): Record<string, string> {
  return { ...pick(headers, passedBack), ...harmless };
}

function pick(headers: IncomingHttpHeaders, names: RegExp): Record<string, string> {
  const entries = Object.entries(headers).filter(([name, value]) => value !== undefined && names.test(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
}
