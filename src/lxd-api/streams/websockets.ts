import { randomBytes } from 'node:crypto';
import { Writable } from 'node:stream';
import type { WebSocket } from 'ws';
import { createDeadline } from '../../base/deadline.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { Call } from '../call.ts';
import { LxdError } from '../reply.ts';
import { acceptWebSocket } from '../upgrade.ts';

const connectMs = 10_000;

/** The websockets of one operation. Each has a secret, and can be connected once. */
export class Websockets {
  readonly secrets: Readonly<Record<string, string>>;
  readonly open = new Map<string, WebSocket>();
  readonly #required: readonly string[];
  readonly #taken = new Set<string>();
  readonly #connected = Promise.withResolvers<undefined>();

  constructor(required: readonly string[], optional: readonly string[] = []) {
    this.#required = required;
    const names = [...required, ...optional];
    this.secrets = Object.fromEntries(names.map((name) => [name, randomBytes(32).toString('hex')]));
  }

  /** Calls `use` before any message arrives. Resolves with the websocket's name when it has closed. */
  async serve(call: Call, secret: string, use: (name: string, socket: WebSocket) => void): Promise<string> {
    const [name] = Object.entries(this.secrets).find(([, own]) => isSameSecret(own, secret)) ?? [];
    if (name === undefined) throw new LxdError(403, 'not authorized');
    if (this.#taken.has(name)) throw new LxdError(400, 'Websocket number already connected');
    this.#taken.add(name);
    const socket = await acceptWebSocket(call);
    this.open.set(name, socket);
    use(name, socket);
    if (this.#required.every((one) => this.open.has(one))) this.#connected.resolve(undefined);
    return new Promise((resolve) => socket.once('close', () => resolve(name)));
  }

  async awaitRequired({ clock, signal }: Pick<Call, 'clock' | 'signal'>, ms = connectMs): Promise<void> {
    using deadline = createDeadline(clock, ms, 'waiting for websockets to connect', signal);
    await raceWithAbort(this.#connected.promise, deadline.signal);
  }

  /** Ends with an empty text message. Output for a closed socket is discarded. */
  writeTo(name: string, onWrite = (): void => undefined): Writable {
    const socket = this.open.get(name);
    const send = (content: Buffer | string, done: () => void): void => {
      onWrite();
      if (socket === undefined) done();
      else socket.send(content, () => done());
    };
    return new Writable({
      write: (chunk: Buffer, _encoding, done) => send(chunk, done),
      final: (done) => send('', done),
    });
  }

  close(): void {
    for (const socket of this.open.values()) {
      // The client's reply to the close comes after its unread input.
      socket.removeAllListeners('message').resume();
      socket.close(1000);
    }
  }
}
