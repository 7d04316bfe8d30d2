import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { Agent as PlainAgent, request, type ClientRequest, type IncomingMessage } from 'node:http';
import { Agent, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import {
  connect as connectTls,
  createSecureContext,
  type ConnectionOptions,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import { raceWithAbort } from '../base/race-with-abort.ts';
import { readPeerCertificate } from '../base/net/read-peer-certificate.ts';

export type Credentials = Pick<ApiEndpoint, 'certPem' | 'keyPem' | 'token'>;

/** Credentials that change while a program runs. */
export interface CredentialSource {
  /** Called before each request. */
  get(): Promise<Credentials>;
  /** Called when the API returns 401 for these credentials. */
  discard?(rejected: Credentials): void;
}

/** An API server's address and the caller's credentials. Only `credentialSource` is read again. */
export interface ApiEndpoint {
  /** `https://host:port`, optionally followed by the API's path prefix. */
  readonly server: string;
  /** The only CAs that are trusted. */
  readonly caPem: string;
  /** Replaces the checks of CA, server name and validity dates. */
  readonly isServer?: (certificate: X509Certificate) => boolean;
  readonly certPem?: string;
  readonly keyPem?: string;
  readonly token?: string;
  /** If set, the source's credentials replace `certPem`, `keyPem` and `token`. */
  readonly credentialSource?: CredentialSource;
  /** The name that the server's certificate must have, if it is not the host of `server`. */
  readonly serverName?: string;
  /** Sent with every request. */
  readonly extraHeaders?: Readonly<Record<string, string>>;
  /** Connects to an in-process server, without authentication. */
  readonly connectInside?: () => Duplex;
}

export interface HttpRequest {
  readonly method: string;
  /** The path, including the query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

/**
 * A pool of TLS connections for all requests and watches of an endpoint. It uses Node's HTTP/1.1 client, because in
 * HTTP/2 one stalled watch would slow every request.
 */
export interface ApiConnection extends Disposable {
  /** Fetches the current credentials of an endpoint with a `credentialSource`. `send` does so itself, `begin` does not. */
  authenticate(signal: AbortSignal): Promise<void>;
  /** Starts a request whose body the caller writes, and which may be upgraded. The caller handles its errors. A new connection buffers `bufferBytes`. */
  begin(httpRequest: Omit<HttpRequest, 'body'>, signal: AbortSignal, bufferBytes?: number): ClientRequest;
  /** Resolves when the response starts. An abort rejects the promise, or ends the response body. */
  send(httpRequest: HttpRequest, signal: AbortSignal): Promise<IncomingMessage>;
  close(): void;
}

// With this limit, a burst of requests queues for the existing connections instead of each making a handshake. A watch
// occupies its connection for as long as it runs.
const maxConnections = 64;
// Idle connections are kept for longer than the pauses between the requests of a busy controller, but for less than the
// 30 s that servers keep them.
const keepAliveMs = 20_000;

export function openApiConnection(endpoint: ApiEndpoint, maxSockets?: number): ApiConnection {
  const { credentialSource } = endpoint;
  let current = endpoint;
  let agent = chooseAgent(endpoint, maxSockets);
  // The agents of earlier client certificates, which may still carry watches.
  let formerAgents: PlainAgent[] = [];
  const protocol = endpoint.connectInside === undefined ? 'https:' : 'http:';
  const { hostname, port, pathname } = new URL(endpoint.server);
  const root = pathname.replace(/\/$/, '');
  const host = hostname.replace(/^\[|\]$/g, '');
  let common = requestHeaders(endpoint);
  const authenticate: ApiConnection['authenticate'] = async (signal) => {
    const next = await raceWithAbort(withCurrentCredentials(endpoint), signal);
    if (next.certPem !== current.certPem) {
      formerAgents = [...formerAgents, agent].filter(isInUse);
      agent = chooseAgent(next, maxSockets);
    }
    [current, common] = [next, requestHeaders(next)];
  };
  const begin: ApiConnection['begin'] = ({ method, path, headers }, signal, bufferBytes) => {
    const sent = current;
    const asked = request({
      agent,
      protocol,
      host,
      port,
      method,
      path: root + path,
      signal,
      headers: { ...common, ...headers },
      ...(bufferBytes !== undefined && { highWaterMark: bufferBytes }),
    });
    if (credentialSource === undefined) return asked;
    return asked.once('response', ({ statusCode }) => {
      if (statusCode === 401) credentialSource.discard?.(sent);
    });
  };
  const close = (): void => {
    for (const one of [...formerAgents, agent]) one.destroy();
  };
  return {
    authenticate,
    begin,
    async send({ body, headers, ...head }, signal) {
      signal.throwIfAborted();
      if (credentialSource !== undefined) await authenticate(signal);
      // Node sends the length of a DELETE's body only if it is set explicitly.
      const framing = body === undefined ? {} : { 'content-length': `${Buffer.byteLength(body)}` };
      const asked = begin({ ...head, headers: { ...headers, ...framing } }, signal);
      // An error after the response has started is also emitted on the response.
      asked.on('error', () => undefined).end(body);
      try {
        // The signal is needed here too: a request that waits for a free connection reports its abort only when it gets one.
        const [response] = (await once(asked, 'response', { signal })) as [IncomingMessage]; // the argument of the 'response' event
        // A reader gets the error from its read, and a caller that has stopped reading does not need it.
        response.on('error', () => undefined);
        return response;
      } catch (error) {
        signal.throwIfAborted();
        throw error;
      }
    },
    close,
    [Symbol.dispose]: close,
  };
}

export async function withCurrentCredentials(endpoint: ApiEndpoint): Promise<ApiEndpoint> {
  return { ...endpoint, ...(await endpoint.credentialSource?.get()) };
}

function isInUse({ sockets, freeSockets }: PlainAgent): boolean {
  return Object.keys({ ...sockets, ...freeSockets }).length > 0;
}

/** Also used by clients of other protocols than HTTP, which connect in the same way. */
export function chooseAgent(endpoint: ApiEndpoint, maxSockets = maxConnections): PlainAgent {
  const { caPem, certPem, keyPem, serverName, connectInside, isServer } = endpoint;
  if (connectInside !== undefined) return new InnerAgent(connectInside);
  const options = {
    keepAlive: true,
    timeout: keepAliveMs,
    maxSockets,
    ca: caPem,
    cert: certPem,
    key: keyPem,
    // The last certificate of a chain that an operator has installed need not be a root.
    allowPartialTrustChain: true,
    ...(serverName === undefined ? {} : { servername: serverName }),
    // With `isServer` the CA is irrelevant, so the chain is neither checked nor sent.
    ...(isServer === undefined ? {} : { ca: [], rejectUnauthorized: false }),
  };
  return isServer === undefined ? new LowLatencyHttpsAgent(options) : new PinningAgent(options, isServer);
}

const doNothing = (): void => undefined;
/** The socket methods that Node's client calls on a kept connection. An in-process connection needs none of them. */
const likeSocket = { ref: doNothing, unref: doNothing, setKeepAlive: doNothing, setTimeout: doNothing };

class InnerAgent extends PlainAgent {
  readonly #connect: () => Duplex;

  constructor(connect: () => Duplex) {
    super({ keepAlive: true });
    this.#connect = connect;
  }

  override createConnection(): Duplex {
    return Object.assign(this.#connect(), likeSocket);
  }
}

/**
 * Node's default agent parses the keys again for each connection, and leaves Nagle's algorithm on, so the end of a body would
 * wait until its beginning is acknowledged. This agent avoids both.
 */
export class LowLatencyHttpsAgent extends Agent {
  #context: SecureContext | undefined;

  override createConnection(options: RequestOptions): Duplex {
    const prepared = { ...options, secureContext: (this.#context ??= createSecureContext(options)) };
    return (super.createConnection(prepared) as TLSSocket).setNoDelay(); // an HTTPS agent returns a TLSSocket
  }
}

/** Verifies the server with `isServer` instead of a CA, before a request is sent. */
class PinningAgent extends Agent {
  readonly #isServer: (certificate: X509Certificate) => boolean;
  #context: SecureContext | undefined;

  constructor(
    options: ConstructorParameters<typeof Agent>[0],
    isServer: (certificate: X509Certificate) => boolean,
  ) {
    super(options);
    this.#isServer = isServer;
  }

  /** Returns the socket before the handshake, because a request without a connection could not be aborted. */
  override createConnection(options: ConnectionOptions): Duplex {
    this.#context ??= createSecureContext(options);
    const stream = connectTls({ ...options, secureContext: this.#context }).setNoDelay();
    // Runs in the same tick in which Node checks a CA. Buffered writes are sent right after it, so nothing may be awaited here.
    return stream.once('secureConnect', () => {
      const certificate = readPeerCertificate(stream);
      if (certificate === undefined || !this.#isServer(certificate))
        stream.destroy(new Error('it presented an unexpected certificate'));
    });
  }
}

export function requestHeaders({ token, extraHeaders }: ApiEndpoint): Record<string, string> {
  // The server uses this as the field manager of a write that names none.
  return {
    'user-agent': 'muster',
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...extraHeaders,
  };
}
