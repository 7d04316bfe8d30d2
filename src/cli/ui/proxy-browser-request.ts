import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { proxyUpgradedConnection } from '../../base/net/proxy-upgraded-connection.ts';
import { unreachableError } from '../../runtime/to-api-error.ts';
import type { MemberFailover, MemberRoute } from './member-failover.ts';

export interface BrowserRequest {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The path and query that were authorized. */
  readonly path: string;
  /** For a WebSocket, the bytes received after the request. */
  readonly head?: Buffer | undefined;
  readonly signal: AbortSignal;
}

// An allowlist, so that only the kubeconfig determines the caller's identity.
const passedOn =
  /^(?:accept|accept-encoding|content-type|muster-command|user-agent|sec-websocket-(?:key|protocol|version))$/;
const notPassedBack = /^(?:connection|keep-alive|set-cookie|transfer-encoding|upgrade)$/;

/** Streams the request and the response. A read-only request is retried once if its member turns out to be gone. */
export function proxyBrowserRequest(asked: BrowserRequest, ways: MemberFailover): Promise<void> {
  const { request, response, head } = asked;
  const isSafe = head === undefined && !hasBody(asked);
  return withMemberFailover(
    ways,
    () => isSafe && !response.headersSent && !request.socket.destroyed,
    (way) => passTo(way, asked),
  );
}

export async function withMemberFailover<T>(
  ways: MemberFailover,
  mayRepeat: () => boolean,
  ask: (way: MemberRoute) => Promise<T>,
): Promise<T> {
  const attempt = (way: MemberRoute): Promise<T> =>
    ask(way).catch((error: unknown) => {
      throw unreachableError(
        `"muster ui" gets no response from ${way.endpoint.server}, and is looking for another member`,
        error,
      );
    });
  try {
    return await attempt(ways.current);
  } catch (error) {
    if (!mayRepeat() || !(await ways.look())) throw error;
    return attempt(ways.current);
  }
}

async function passTo({ connection, left }: MemberRoute, asked: BrowserRequest): Promise<void> {
  const { request, response, path, head } = asked;
  const signal = AbortSignal.any([asked.signal, left.signal]);
  const headers = {
    ...pick(request.headers, (name) => passedOn.test(name)),
    ...(head === undefined ? {} : { connection: 'Upgrade', upgrade: 'websocket' }),
    ...(hasBody(asked) ? { 'transfer-encoding': 'chunked' } : {}),
  };
  await connection.authenticate(signal);
  const outgoing = connection.begin({ method: request.method ?? 'GET', path, headers }, signal);
  outgoing.on('error', () => undefined); // handled by the code that awaits or reads the response
  try {
    // Avoids `pipeline`, because an error response can arrive before the end of the body, and has to reach the browser.
    if (hasBody(asked)) request.pipe(outgoing);
    else outgoing.end();
    const [answer, socket, early] = await Promise.race([
      once(outgoing, 'response') as Promise<[IncomingMessage]>, // the events' argument types
      once(outgoing, 'upgrade') as Promise<[IncomingMessage, Socket, Buffer]>,
    ]);
    if (socket === undefined) {
      response.writeHead(
        answer.statusCode ?? 502,
        pick(answer.headers, (name) => !notPassedBack.test(name)),
      );
      response.flushHeaders();
      await pipeline(answer, response, { signal });
      return;
    }
    const cut = (): void => void socket.destroy();
    signal.addEventListener('abort', cut, { once: true });
    const taken = { connection: request.socket, head: head ?? Buffer.alloc(0) };
    await proxyUpgradedConnection({ takeOver: () => taken }, { answer, socket, head: early });
    signal.removeEventListener('abort', cut);
  } finally {
    outgoing.destroy();
    request.unpipe().resume();
  }
}

function hasBody({ request: { method }, head }: BrowserRequest): boolean {
  return head === undefined && method !== 'GET' && method !== 'HEAD';
}

function pick(headers: IncomingHttpHeaders, isKept: (name: string) => boolean): Record<string, string> {
  const entries = Object.entries(headers).filter(([name, value]) => value !== undefined && isKept(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
}
