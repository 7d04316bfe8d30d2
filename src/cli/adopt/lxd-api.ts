import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { json } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';

export type LxdAddress =
  | { readonly socket: string }
  /** A remote server. The client's certificate and key, and the server's certificate, are PEM. */
  | { readonly url: URL; readonly cert: string; readonly key: string; readonly serverCert: string };

export class LxdError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

interface Answer {
  readonly type?: string;
  readonly error?: string;
  readonly error_code?: number;
  readonly operation?: string;
  readonly metadata?: unknown;
}

interface Operation {
  readonly status_code?: number;
  readonly err?: string;
}

const silenceMs = 120_000;
const operationWaitSeconds = 30;
const succeeded = 200;
const firstFailure = 400;

/** The API that LXD and Incus have in common. Paths are relative to `/1.0`. */
export class LxdApi {
  readonly #address: LxdAddress;

  constructor(address: LxdAddress) {
    this.#address = address;
  }

  async get<T>(path: string, signal: AbortSignal): Promise<T> {
    return (await this.#ask('GET', `/1.0${path}`, undefined, signal)).metadata as T; // LXD's documented response format
  }

  /** Resolves when the change is complete, however long its operation takes. */
  async change(
    method: 'DELETE' | 'PATCH' | 'POST' | 'PUT',
    path: string,
    body: object,
    signal: AbortSignal,
  ): Promise<void> {
    const { type, operation = '' } = await this.#ask(method, `/1.0${path}`, body, signal);
    while (type === 'async') {
      const { status_code: code = 0, err = '' } = await this.#await(operation.replace(/\?.*/, ''), signal);
      if (code === succeeded) return;
      if (code >= firstFailure)
        throw new LxdError(code, `${method} ${path}: ${sanitizeAndTruncateLine(err, 500)}`);
    }
  }

  /** Returns the response as a stream, for bodies of any size. */
  async open(path: string, signal: AbortSignal): Promise<IncomingMessage> {
    const response = await this.#send('GET', `/1.0${path}`, undefined, signal);
    if (response.statusCode !== 200) await readAnswer(response, `GET ${path}`);
    return response;
  }

  /** Keeps a container's disk mounted until the result is disposed, by holding an SFTP session open. */
  async holdMounted(path: string, signal: AbortSignal): Promise<Disposable> {
    const socket = await this.#connect(signal);
    const headers = { connection: 'Upgrade', upgrade: 'sftp' };
    const asked = request({ path: `/1.0${path}`, headers, signal, createConnection: () => socket }).end();
    const refused = once(asked, 'response').then(([response]) =>
      readAnswer(response as IncomingMessage, `GET ${path}`),
    );
    await Promise.race([once(asked, 'upgrade'), refused]);
    socket.setTimeout(0);
    return { [Symbol.dispose]: () => socket.destroy() };
  }

  /** Most releases fail a wait both when the operation fails and when it times out. On an error, read the operation itself. */
  async #await(operation: string, signal: AbortSignal): Promise<Operation> {
    const waiting = `${operation}/wait?timeout=${operationWaitSeconds}`;
    const answer = await this.#ask('GET', waiting, undefined, signal).catch((error: unknown) => {
      if (error instanceof LxdError) return this.#ask('GET', operation, undefined, signal);
      throw error;
    });
    return answer.metadata ?? {};
  }

  async #ask(method: string, path: string, body: object | undefined, signal: AbortSignal): Promise<Answer> {
    return readAnswer(await this.#send(method, path, body, signal), `${method} ${path}`);
  }

  async #send(
    method: string,
    path: string,
    body: object | undefined,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const socket = await this.#connect(signal);
    const asked = request({ method, path, signal, createConnection: () => socket });
    asked.end(body && JSON.stringify(body));
    const [response] = (await once(asked, 'response')) as [IncomingMessage]; // the argument of the 'response' event
    asked.on('error', () => undefined); // the reader of the response gets the error
    return response;
  }

  async #connect(signal: AbortSignal): Promise<Socket> {
    const address = this.#address;
    const where = 'socket' in address ? address.socket : address.url.origin;
    const socket = 'socket' in address ? connect(address.socket) : beginTls(address);
    socket.setTimeout(silenceMs, () =>
      socket.destroy(new Error(`${where} has not answered for ${silenceMs / 1_000} s`)),
    );
    try {
      await once(socket, 'socket' in address ? 'connect' : 'secureConnect', { signal });
      if ('url' in address) requireServer(socket as ReturnType<typeof beginTls>, address.serverCert); // a URL gets a TLS socket above
      return socket;
    } catch (cause) {
      socket.destroy();
      signal.throwIfAborted();
      throw new Error(`cannot reach ${where}`, { cause });
    }
  }
}

/** No CA signs the server's certificate, so it is compared with the pinned one before anything is sent. */
function beginTls({ url, cert, key }: Extract<LxdAddress, { url: URL }>) {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  return connectTls({ host, port: Number(url.port || 443), cert, key, rejectUnauthorized: false });
}

function requireServer(socket: ReturnType<typeof beginTls>, expected: string): void {
  if (readPeerCertificate(socket)?.fingerprint256 !== new X509Certificate(expected).fingerprint256)
    throw new Error('its certificate does not match --server-cert');
}

async function readAnswer(response: IncomingMessage, doing: string): Promise<Answer> {
  const { statusCode = 0 } = response;
  const answer = (await json(response).catch((cause: unknown) => {
    throw new Error(`${doing}: the response is not from an LXD or Incus server`, { cause });
  })) as Answer; // LXD's documented response format
  // A slow response has status 200 even if it ends in an error.
  if (statusCode >= firstFailure || answer.type === 'error')
    throw new LxdError(
      answer.error_code ?? statusCode,
      `${doing}: ${sanitizeAndTruncateLine(answer.error ?? '', 500)}`,
    );
  return answer;
}
