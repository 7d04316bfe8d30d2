import { randomBytes, timingSafeEqual } from 'node:crypto';
import { PassThrough, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { WebSocket } from 'ws';
import { createDeadline } from '../../base/deadline.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import { orAborted } from '../../base/or-aborted.ts';
import type { RemoteProgram } from '../../runtime/run-remote.ts';
import type { Call } from '../call.ts';
import { LxdError } from '../reply.ts';
import { acceptWebSocket } from '../upgrade.ts';
import { openSession } from './subresource.ts';

type Order = (program: RemoteProgram) => void;

const connectMs = 10_000;
const maxOrderChars = 4_096;
const maxEarlyOrders = 64;

/** The websockets of one exec or console operation, connected to a Muster session. */
export class Channels {
  /** By channel, as in the operation's `metadata.fds`. */
  readonly secrets: Readonly<Record<string, string>>;
  readonly #required: readonly string[];
  readonly #outputs: readonly string[];
  readonly #taken = new Set<string>();
  readonly #sockets = new Map<string, WebSocket>();
  readonly #connected = Promise.withResolvers<undefined>();
  readonly #left = new AbortController();
  readonly #stdin = new PassThrough();
  readonly #earlyOrders: Order[] = [];
  #program: RemoteProgram | undefined;
  #isOver = false;

  constructor(hasTerminal: boolean) {
    this.#required = hasTerminal ? ['0'] : ['0', '1', '2'];
    this.#outputs = hasTerminal ? ['0'] : ['1', '2'];
    const names = [...this.#required, 'control'];
    this.secrets = Object.fromEntries(names.map((name) => [name, randomBytes(32).toString('hex')]));
  }

  /** Resolves when that websocket has closed. */
  readonly connect = async (call: Call, secret: string): Promise<void> => {
    const [name] = Object.entries(this.secrets).find(([, own]) => isSame(own, secret)) ?? [];
    if (name === undefined) throw new LxdError(403, 'not authorized');
    if (this.#taken.has(name)) throw new LxdError(400, 'Websocket number already connected');
    this.#taken.add(name);
    const socket = await acceptWebSocket(call);
    const closed = new Promise((resolve) => socket.once('close', resolve));
    this.#sockets.set(name, socket);
    if (name === '0') this.#readInput(socket);
    // Messages are Buffers as long as `binaryType` is not changed.
    if (name === 'control') socket.on('message', (data) => this.pass(readOrder((data as Buffer).toString())));
    if (this.#isOver) socket.close();
    // pylxd never opens `control`.
    if (this.#required.every((one) => this.#sockets.has(one))) this.#connected.resolve(undefined);
    await closed;
    const hasNoReader = this.#outputs.every((one) => this.#sockets.get(one)?.readyState === socket.CLOSED);
    if (name === 'control' || hasNoReader) this.#left.abort();
  };

  /** Returns the exit code, or undefined if the client has disconnected, which ends the program. */
  async run(call: Call, path: string): Promise<number | undefined> {
    const signal = AbortSignal.any([call.signal, this.#left.signal]);
    try {
      using deadline = createDeadline(call.clock, connectMs, 'waiting for websockets to connect', signal);
      await orAborted(this.#connected.promise, deadline.signal);
      deadline.lift();
      const outputs = this.#outputs.map((name) => writeTo(this.#sockets.get(name)));
      const [stdout = writeTo(undefined), stderr = stdout] = outputs;
      this.#program = await openSession(call, path, { stdin: this.#stdin, stdout, stderr });
      for (const order of this.#earlyOrders) order(this.#program);
      const code = await orAborted(this.#program.ended, signal);
      await orAborted(Promise.all(outputs.map((output) => finished(output.end()))), signal).catch(
        () => undefined,
      );
      return code;
    } catch (error) {
      if (this.#left.signal.aborted) return undefined;
      throw error;
    } finally {
      this.#isOver = true;
      this.#program?.close();
      for (const socket of this.#sockets.values()) {
        // The client's reply to the close comes after its unread input.
        socket.removeAllListeners('message').resume();
        socket.close(1000);
      }
    }
  }

  /** A text message ends the input. */
  #readInput(socket: WebSocket): void {
    const stdin = this.#stdin.on('drain', () => socket.resume());
    socket.once('close', () => stdin.end());
    socket.on('message', (data, isBinary) => {
      if (!isBinary) stdin.end();
      else if (stdin.writable && !stdin.write(data)) socket.pause();
    });
  }

  /** Applies a control message now, or queues it until the program runs. */
  pass(order: Order | undefined): void {
    if (order === undefined) return;
    if (this.#program !== undefined) order(this.#program);
    else if (this.#earlyOrders.length < maxEarlyOrders) this.#earlyOrders.push(order);
  }
}

function isSame(own: string, given: string): boolean {
  return Buffer.byteLength(given) === own.length && timingSafeEqual(Buffer.from(own), Buffer.from(given));
}

/** Ends with an empty text message. Output for a closed socket is discarded. */
function writeTo(socket: WebSocket | undefined): Writable {
  const send = (content: Buffer | string, done: () => void): void =>
    socket === undefined ? done() : socket.send(content, () => done());
  return new Writable({
    write: (chunk: Buffer, _encoding, done) => send(chunk, done),
    final: (done) => send('', done),
  });
}

/** As in LXD, a message that is not understood is ignored. The member validates the size. */
function readOrder(text: string): Order | undefined {
  if (text.length > maxOrderChars) return undefined;
  const { command, args, signal } = asObject(parseJson(text));
  const { width, height } = asObject(args);
  if (command === 'window-resize' && typeof width === 'string' && typeof height === 'string')
    return (program) => program.resize({ columns: Number(width), rows: Number(height) });
  const isSignal = command === 'signal' && typeof signal === 'number' && signal >= 1 && signal <= 64;
  return isSignal ? (program) => program.signal(signal) : undefined;
}
