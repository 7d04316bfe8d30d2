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
import { orAborted } from '../base/or-aborted.ts';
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
  /** Its credentials replace the three above. */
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
  /** With its query. */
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
  /** Resolves when the response starts. An abort rejects it, or ends the response body. */
  send(httpRequest: HttpRequest, signal: AbortSignal): Promise<IncomingMessage>;
  close(): void;
}

// A burst waits for connections that are there, and does not shake hands for each request. Watches keep theirs.
const mostConnections = 64;
// Longer than the pauses between the requests of a busy controller, shorter than the 30 s that servers keep them.
const keepAliveMs = 20_000;

export function openApiConnection(endpoint: ApiEndpoint, maxSockets?: number): ApiConnection {
  const { credentialSource } = endpoint;
  let current = endpoint;
  let agent = chooseAgent(endpoint, maxSockets);
  // Those of earlier client certificates, which may still carry watches.
  let formerAgents: PlainAgent[] = [];
  const protocol = endpoint.connectInside === undefined ? 'https:' : 'http:';
  const { hostname, port, pathname } = new URL(endpoint.server);
  const root = pathname.replace(/\/$/, '');
  const host = hostname.replace(/^\[|\]$/g, '');
  let common = requestHeaders(endpoint);
  const authenticate: ApiConnection['authenticate'] = async (signal) => {
    const next = await orAborted(withCurrentCredentials(endpoint), signal);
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
      // Node announces the length of a DELETE's body only when it is told.
      const framing = body === undefined ? {} : { 'content-length': `${Buffer.byteLength(body)}` };
      const asked = begin({ ...head, headers: { ...headers, ...framing } }, signal);
      // An error that comes after the answer has begun is that of the response too.
      asked.on('error', () => undefined).end(body);
      try {
        // A request that waits for a free connection tells of its end only when it gets one.
        const [response] = (await once(asked, 'response', { signal })) as [IncomingMessage]; // what the event carries
        // Who reads it hears of an error there; who has stopped reading has no use for one.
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

/** Whoever speaks another protocol than HTTP there connects in the same way. */
export function chooseAgent(endpoint: ApiEndpoint, maxSockets = mostConnections): PlainAgent {
  const { caPem, certPem, keyPem, serverName, connectInside, isServer } = endpoint;
  if (connectInside !== undefined) return new InnerAgent(connectInside);
  const options = {
    keepAlive: true,
    timeout: keepAliveMs,
    maxSockets,
    ca: caPem,
    cert: certPem,
    key: keyPem,
    // The last certificate of a chain that people have installed need not be a root.
    allowPartialTrustChain: true,
    ...(serverName === undefined ? {} : { servername: serverName }),
    // A chain that decides nothing is neither checked nor sent.
    ...(isServer === undefined ? {} : { ca: [], rejectUnauthorized: false }),
  };
  return isServer === undefined ? new PromptAgent(options) : new PinningAgent(options, isServer);
}

const doNothing = (): void => undefined;
/** What Node's client asks of a connection that it keeps; without a network there is nothing to do for it. */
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
 * Node's own reads the keys again for each connection, and leaves Nagle's algorithm on: the end of a body would wait until its
 * beginning is acknowledged.
 */
export class PromptAgent extends Agent {
  #context: SecureContext | undefined;

  override createConnection(options: RequestOptions): Duplex {
    const prepared = { ...options, secureContext: (this.#context ??= createSecureContext(options)) };
    return (super.createConnection(prepared) as TLSSocket).setNoDelay(); // what an agent for HTTPS makes
  }
}

/** Recognises the server in another way than by its CA, before a request is sent. */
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

  /** The request gets it before the handshake: without a connection it could not be aborted. */
  override createConnection(options: ConnectionOptions): Duplex {
    this.#context ??= createSecureContext(options);
    const stream = connectTls({ ...options, secureContext: this.#context }).setNoDelay();
    // In the turn in which Node checks a CA. What was written leaves after it, so nothing may be awaited here.
    return stream.once('secureConnect', () => {
      const certificate = readPeerCertificate(stream);
      if (certificate === undefined || !this.#isServer(certificate))
        stream.destroy(new Error('it presented an unexpected certificate'));
    });
  }
}

export function requestHeaders({ token, extraHeaders }: ApiEndpoint): Record<string, string> {
  // The server calls whoever does not say more about himself by this name.
  return {
    'user-agent': 'muster',
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...extraHeaders,
  };
}
