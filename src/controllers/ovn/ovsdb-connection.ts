import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { OvnCredentials } from '../../api/network/ovn.ts';
import { describeError } from '../../base/describe-error.ts';
import { refuseIfIsolated } from '../../base/isolation.ts';

interface Message {
  readonly id?: unknown;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
  readonly error?: unknown;
}

interface OperationResult {
  readonly rows?: readonly Readonly<Record<string, unknown>>[];
  readonly error?: string;
  readonly details?: string;
}

/** The database has rejected a transaction. The connection stays usable. */
export class TransactionError extends Error {
  override readonly name = 'TransactionError';
}

const longestMessage = 256 * 2 ** 20;
const goodbyeMs = 1_000;

/** A JSON-RPC connection as specified in RFC 7047. The signal is the deadline for all of its calls. */
export class OvsdbConnection implements Disposable {
  readonly #socket: Socket;
  readonly #pending = new Map<unknown, PromiseWithResolvers<unknown>>();
  #nextId = 0;
  #failure: Error | undefined;

  constructor(remote: string, credentials: OvnCredentials | undefined, signal: AbortSignal) {
    refuseIfIsolated(`contact ${remote}`);
    const [, method, host = '', port] = /^(ssl|tcp):\[?(.*?)\]?:(\d+)$/.exec(remote) ?? [];
    const target = { host, port: Number(port) };
    // Like OVN's own programs, check only the issuer: OVN's usual certificates name no host.
    const trust = {
      ca: credentials?.caPem,
      cert: credentials?.certPem,
      key: credentials?.keyPem,
      checkServerIdentity: () => undefined,
    };
    const socket = (this.#socket =
      method === 'tcp' ? connectTcp(target) : connectTls({ ...target, ...trust }));
    const abort = (): void => void socket.destroy(new Error(describeError(signal.reason)));
    signal.addEventListener('abort', abort, { once: true });
    const split = createJsonMessageSplitter();
    socket.setNoDelay(true).setEncoding('utf8');
    socket.on('data', (chunk: string) => {
      try {
        for (const text of split(chunk)) this.#receive(JSON.parse(text) as Message); // each field is optional
      } catch (cause) {
        socket.destroy(new Error('it does not speak OVSDB', { cause }));
      }
    });
    socket.on('error', (cause) => (this.#failure = new Error(remote, { cause })));
    socket.on('close', () => {
      signal.removeEventListener('abort', abort);
      this.#failure ??= new Error(`${remote} has closed the connection`);
      for (const { reject } of this.#pending.values()) reject(this.#failure);
    });
    if (signal.aborted) abort();
  }

  call(method: string, params: readonly unknown[]): Promise<unknown> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const answer = Promise.withResolvers<unknown>();
    this.#pending.set(this.#nextId, answer);
    this.#socket.write(JSON.stringify({ id: this.#nextId++, method, params }));
    return answer.promise;
  }

  /** Applies the operations atomically. */
  async transact(database: string, operations: readonly object[]): Promise<readonly OperationResult[]> {
    const results = (await this.call('transact', [
      database,
      ...operations,
    ])) as readonly (OperationResult | null)[]; // RFC 7047's result format
    const failed = results.find((result) => result?.error !== undefined);
    if (failed) throw new TransactionError(`${failed.error ?? ''}: ${failed.details?.slice(0, 500) ?? ''}`);
    return results.map((result) => result ?? {});
  }

  [Symbol.dispose](): void {
    // Close gracefully, because the server logs every connection that is cut off.
    this.#socket.end().setTimeout(goodbyeMs, () => this.#socket.destroy());
  }

  #receive({ id, method, params, result, error }: Message): void {
    if (method === 'echo') this.#socket.write(JSON.stringify({ id, result: params, error: null }));
    if (method !== undefined) return;
    const asked = this.#pending.get(id);
    this.#pending.delete(id);
    if (error === undefined || error === null) asked?.resolve(result);
    else asked?.reject(new Error(JSON.stringify(error).slice(0, 500)));
  }
}

/** Connects to the Raft leader, because the other servers may return data from before the last write. */
export async function connectToLeader(
  remotes: readonly string[],
  database: string,
  credentials: OvnCredentials | undefined,
  signal: AbortSignal,
): Promise<OvsdbConnection> {
  const connections = remotes.map((remote) => new OvsdbConnection(remote, credentials, signal));
  const question = {
    op: 'select',
    table: 'Database',
    where: [['name', '==', database]],
    columns: ['leader', 'connected'],
  };
  let leader: OvsdbConnection | undefined;
  try {
    leader = await Promise.any(
      connections.map(async (connection, index) => {
        const state = (await connection.transact('_Server', [question]))[0]?.rows?.[0];
        if (state?.['leader'] === true && state['connected'] === true) return connection;
        throw new Error(`${remotes[index] ?? ''} is not the leader`);
      }),
    );
    return leader;
  } catch (cause) {
    const reasons = cause instanceof AggregateError ? cause.errors.map(describeError).join('; ') : '';
    throw new Error(`no server is the leader of ${database}: ${reasons}`);
  } finally {
    for (const connection of connections) if (connection !== leader) connection[Symbol.dispose]();
  }
}

/** Messages have no delimiter, so they are split by counting braces. */
export function createJsonMessageSplitter(): (chunk: string) => readonly string[] {
  const state = { depth: 0, isInString: false, isEscaped: false, begun: '' };
  return (chunk) => {
    const whole: string[] = [];
    let start = 0;
    for (let index = 0; index < chunk.length; index += 1) {
      const char = chunk[index];
      if (state.isEscaped) state.isEscaped = false;
      else if (char === '"') state.isInString = !state.isInString;
      else if (state.isInString) state.isEscaped = char === '\\';
      else if (char === '{') state.depth += 1;
      else if (char === '}' && --state.depth === 0) {
        whole.push(state.begun + chunk.slice(start, index + 1));
        [state.begun, start] = ['', index + 1];
      }
    }
    state.begun += chunk.slice(start);
    if (state.begun.length > longestMessage)
      throw new Error(`a message is longer than ${longestMessage} bytes`);
    return whole;
  };
}
