import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { WebSocket, type ClientOptions } from 'ws';
import type { SessionState, SignInCode } from '../../../src/api/access/web-session.ts';
import type { ApiServerDeps } from '../../../src/apiserver/api-server.ts';
import { systemClock, type Clock } from '../../../src/base/clock.ts';
import { waitUntil } from '../wait-until.ts';
import { createTestClient, type ClientTls, type TestResponse } from './api-client.ts';
import { startTestApiServer } from './api-server.ts';

export const musterPath = '/apis/muster.dev/v1alpha1';

export type WebBench = Awaited<ReturnType<typeof startWebBench>>;

/** An API server whose time can be put forward, and which looks at the logins of long answers ten times a second. */
export async function startWebBench(overrides: Partial<ApiServerDeps> = {}) {
  const time = { aheadMs: 0 };
  const clock: Clock = {
    ...systemClock,
    now: () => Date.now() + time.aheadMs,
    after: (ms, callback) =>
      systemClock.after(ms > 9_000 && ms < 11_000 && ms !== 10_000 ? 100 : ms, callback),
  };
  const server = await startTestApiServer({ clock, ...overrides });
  const admin = createTestClient(server.url, server.adminTls);
  const browser = createTestClient(server.url, { caPem: server.pki.caPem });
  const signIn = (body: object) => browser.send('POST', '/ui/session', body);
  const issueCode = async (tls: ClientTls = server.adminTls): Promise<string> => {
    const client = createTestClient(server.url, tls);
    const { code, text } = await client.send('POST', '/ui/codes').finally(() => client.close());
    assert.equal(code, 200, text);
    return (JSON.parse(text) as SignInCode).code;
  };
  return {
    server,
    admin,
    browser,
    time,
    signIn,
    issueCode,
    cookieFor: async (tls?: ClientTls) => cookieOf(await signIn({ code: await issueCode(tls) })),
    stateOf: async (cookie: string) =>
      readState(await browser.send('GET', '/ui/session', undefined, { cookie })),
    async tokenFor(name: string): Promise<string> {
      const accounts = '/api/v1/namespaces/default/serviceaccounts';
      await admin.send('POST', accounts, { metadata: { name } });
      const { body } = await admin.send('POST', `${accounts}/${name}/token`, { spec: {} });
      return (body.status as { token: string }).token;
    },
    async close() {
      await Promise.all([admin.close(), browser.close()]);
      await server.close();
    },
  };
}

export function readState({ code, text }: TestResponse): SessionState {
  assert.equal(code, 200, text);
  return JSON.parse(text) as SessionState;
}

/** As a browser would send them back. */
export function cookieOf({ headers, text }: TestResponse): string {
  const pairs = [headers['set-cookie'] ?? []].flat().map((line) => line.replace(/;.*/, ''));
  assert.notEqual(pairs.length, 0, text);
  return pairs.filter((pair) => !pair.endsWith('=')).join('; ');
}

export interface TestSocket {
  readonly socket: WebSocket;
  readonly messages: Buffer[];
  /** With the code. */
  readonly closed: Promise<number>;
}

/** Rejects with the code of a refusal as its message. */
export async function openSocket(
  url: string,
  options: ClientOptions,
  protocols: string[] = [],
): Promise<TestSocket> {
  const socket = new WebSocket(url.replace(/^http/, 'ws'), protocols, options);
  const messages: Buffer[] = [];
  socket.on('message', (message: Buffer) => messages.push(message));
  socket.on('unexpected-response', (request, { statusCode }: IncomingMessage) => {
    request.destroy(new Error(String(statusCode)));
  });
  const closed = new Promise<number>((resolve) => socket.once('close', resolve));
  await once(socket, 'open');
  return { socket: socket.on('error', () => undefined), messages, closed };
}

/** Of a program that repeats what is typed. */
export async function openShellSocket(url: string, options: ClientOptions) {
  const opened = await openSocket(url, options, ['v5.channel.k8s.io']);
  const shown = (): string =>
    opened.messages.flatMap((message) => (message[0] === 1 ? [message.toString('utf8', 1)] : [])).join('');
  const type = async (text: string): Promise<void> => {
    opened.socket.send(Buffer.from(`\0${text}`));
    await waitUntil(() => assert.ok(shown().includes(text), 'what was typed is not shown'));
  };
  return { ...opened, shown, type };
}
