import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { isPagePath, webPaths, type SessionState } from '../../api/access/web-session.ts';
import { apiError, isApiError } from '../../api/api-error.ts';
import { describeError } from '../../base/describe-error.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import { isCrossSite } from '../../base/net/is-cross-site.ts';
import { readCookie } from '../../base/net/read-cookie.ts';
import { readText } from '../../runtime/request.ts';
import type { MemberFailover } from './member-failover.ts';
import { proxyBrowserRequest, withMemberFailover, type BrowserRequest } from './proxy-browser-request.ts';

export interface ForwarderDeps {
  readonly ways: MemberFailover;
  readonly port: number;
  /** Whether the sign-in link uses 127.0.0.1. The browser then sends the cookie to every other local port too. */
  readonly isByIp: boolean;
  /** Whether the connection belongs to the user who runs this command. */
  readonly isOwnUser: (socket: Socket) => Promise<boolean>;
  /** Receives the new sign-in link after a sign-out. */
  readonly reportLink: (link: string) => void;
}

const maxBodyBytes = 65_536;
const answerMs = 10_000;

const lifeSeconds = 7 * 86_400;

/** Authenticates one browser. It has no state in the cluster, so it works without a quorum, and ends with the command. */
class LocalLogin {
  readonly code = draw();
  readonly #secret = draw();
  readonly #cookieName: string;
  readonly #over = new AbortController();
  #isSpent = false;

  /** Browsers keep one set of cookies for all ports of a host. */
  constructor(port: number) {
    this.#cookieName = `muster-${port}`;
  }

  /** Aborts when the user signs out. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  isOf({ headers }: IncomingMessage): boolean {
    return isSameSecret(readCookie(headers, this.#cookieName) ?? '', this.#secret);
  }

  /** Returns the value of `Set-Cookie` the first time that the correct code is given. */
  spend(code: string): string | undefined {
    if (this.#isSpent || !isSameSecret(code, this.code)) return undefined;
    this.#isSpent = true;
    return `${this.#cookieName}=${this.#secret}; Max-Age=${lifeSeconds}; Path=/; HttpOnly; SameSite=Strict`;
  }

  end(): void {
    this.#over.abort(new Error('the user signed out'));
  }
}

/** Forwards one browser's requests to the cluster, with the kubeconfig's credential. */
export class Forwarder {
  readonly #deps: ForwarderDeps;
  readonly #host: string;
  readonly #verdicts = new WeakMap<Socket, Promise<boolean>>();
  #login: LocalLogin;

  constructor(deps: ForwarderDeps) {
    this.#deps = deps;
    const name = deps.isByIp ? '127.0.0.1' : `muster-${randomBytes(8).toString('hex')}.localhost`;
    this.#host = new URL(`http://${name}:${deps.port}`).host;
    this.#login = new LocalLogin(deps.port);
  }

  get link(): string {
    return `http://${this.#host}${webPaths.login}#code=${this.#login.code}`;
  }

  /** Never rejects. `head` is set for a WebSocket. */
  async handle(request: IncomingMessage, response: ServerResponse, head?: Buffer): Promise<void> {
    const gone = new AbortController();
    response.once('close', () => gone.abort(new Error('the browser disconnected')));
    try {
      const url = await this.#admit(request);
      const asked = { request, response, head, path: url.pathname + url.search, signal: gone.signal };
      await this.#route(asked, url.pathname);
    } catch (error) {
      const { status } = isApiError(error) ? error : apiError('BadRequest', describeError(error));
      if (response.headersSent) response.destroy();
      else sendJson(response, status.code ?? 500, status);
    }
  }

  async #admit(request: IncomingMessage): Promise<URL> {
    const { socket, headers, url: target = '' } = request;
    const verdict = this.#verdicts.get(socket) ?? this.#deps.isOwnUser(socket);
    this.#verdicts.set(socket, verdict);
    if (!(await verdict))
      throw apiError('Forbidden', 'this port is reserved for the local user who ran "muster ui"');
    // Check Host against DNS rebinding: a page whose name was pointed at this host would otherwise count as same-origin.
    if (headers.host !== this.#host || !target.startsWith('/'))
      throw apiError('Forbidden', 'open the link that "muster ui" printed');
    const url = new URL(`http://${this.#host}${target}`);
    if (isCrossSite(headers, url.origin) && !isPage(request, url.pathname))
      throw apiError('Forbidden', 'cross-site request refused');
    return url;
  }

  async #route(asked: BrowserRequest, path: string): Promise<void> {
    const { request, response } = asked;
    const { ways } = this.#deps;
    if (path === webPaths.session) {
      sendJson(response, 200, await this.#serveSession(asked));
      return;
    }
    if (path === '/') return void response.writeHead(302, { location: webPaths.page }).end();
    if (isPage(request, path)) return proxyBrowserRequest(asked, ways);
    if (!this.#login.isOf(request)) throw apiError('Unauthorized', 'Unauthorized');
    if (path === webPaths.codes)
      throw apiError('Forbidden', 'a link would outlive this command: create one with "muster ui --link"');
    return proxyBrowserRequest(
      { ...asked, signal: AbortSignal.any([asked.signal, this.#login.signal]) },
      ways,
    );
  }

  async #serveSession({ request, response }: BrowserRequest): Promise<SessionState> {
    if (request.method === 'DELETE' && this.#login.isOf(request)) {
      this.#login.end();
      this.#login = new LocalLogin(this.#deps.port);
      this.#deps.reportLink(this.link);
    }
    const code = request.method === 'POST' ? await readCode(request) : undefined;
    // Contact the member before using up the one-time sign-in code, so that the code stays valid if no member answers.
    const { user, ...state } = await fetchSessionState(this.#deps.ways);
    const cookie = code === undefined ? undefined : this.#login.spend(code);
    const isIn = cookie !== undefined || this.#login.isOf(request);
    if (cookie !== undefined) response.setHeader('set-cookie', cookie);
    if (code !== undefined && !isIn)
      throw apiError(
        'Unauthorized',
        'only the link that "muster ui" printed can sign in here, and only once: run it again',
      );
    return { ...state, hasOidc: false, isForwarded: true, user: isIn ? user : undefined };
  }
}

export function fetchSessionState(ways: MemberFailover): Promise<SessionState> {
  return withMemberFailover(
    ways,
    () => true,
    async ({ connection, left }) => {
      const signal = AbortSignal.any([AbortSignal.timeout(answerMs), left.signal]);
      const answer = await connection.send({ method: 'GET', path: webPaths.session, headers: {} }, signal);
      const text = await readText(answer, maxBodyBytes);
      if (answer.statusCode !== 200)
        throw new Error(`${webPaths.session} returned ${answer.statusCode ?? 0}`);
      return JSON.parse(text) as SessionState; // the response of a member
    },
  );
}

function isPage({ method }: IncomingMessage, path: string): boolean {
  return (method === 'GET' || method === 'HEAD') && (path === '/' || isPagePath(path));
}

async function readCode(request: IncomingMessage): Promise<string> {
  const body = JSON.parse(await readText(request, maxBodyBytes)) as { readonly code?: unknown } | null;
  return typeof body?.code === 'string' ? body.code : '';
}

function sendJson(response: ServerResponse, code: number, body: object): void {
  const headers = { 'content-type': 'application/json', 'cache-control': 'no-store' };
  response
    .writeHead(code, { ...headers, 'x-content-type-options': 'nosniff' })
    .end(`${JSON.stringify(body)}\n`);
}

function draw(): string {
  return randomBytes(32).toString('base64url');
}
