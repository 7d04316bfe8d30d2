import { PassThrough } from 'node:stream';
import { finished } from 'node:stream/promises';
import { WebSocket } from 'ws';
import { asObject, parseJson } from '../../base/json-object.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { RemoteProgram } from '../../runtime/exec-in-instance.ts';
import type { Call } from '../call.ts';
import { openSession } from './subresource.ts';
import { Websockets } from './websockets.ts';

type Order = (program: RemoteProgram) => void;

const maxOrderChars = 4_096;
const maxEarlyOrders = 64;

/** The websockets of one exec or console operation, connected to a Muster session. */
export class Channels {
  /** The secret of each channel's websocket, as in the operation's `metadata.fds`. */
  readonly secrets: Readonly<Record<string, string>>;
  readonly #outputs: readonly string[];
  readonly #sockets: Websockets;
  readonly #left = new AbortController();
  readonly #stdin = new PassThrough();
  readonly #earlyOrders: Order[] = [];
  #program: RemoteProgram | undefined;
  #isOver = false;

  constructor(hasTerminal: boolean) {
    this.#outputs = hasTerminal ? ['0'] : ['1', '2'];
    // pylxd never opens `control`.
    this.#sockets = new Websockets(hasTerminal ? ['0'] : ['0', '1', '2'], ['control']);
    this.secrets = this.#sockets.secrets;
  }

  /** Connects the websocket that the secret belongs to, and resolves when that websocket has closed. */
  readonly connect = async (call: Call, secret: string): Promise<void> => {
    const name = await this.#sockets.serve(call, secret, (opened, socket) => {
      if (opened === '0') this.#readInput(socket);
      // Messages are Buffers as long as `binaryType` is not changed.
      if (opened === 'control')
        socket.on('message', (data) => this.pass(readOrder((data as Buffer).toString())));
      if (this.#isOver) socket.close();
    });
    const hasNoReader = this.#outputs.every(
      (one) => this.#sockets.open.get(one)?.readyState === WebSocket.CLOSED,
    );
    if (name === 'control' || hasNoReader) this.#left.abort();
  };

  /** Returns the exit code, or undefined if the client has disconnected, which ends the program. */
  async run(call: Call, path: string): Promise<number | undefined> {
    const signal = AbortSignal.any([call.signal, this.#left.signal]);
    try {
      await this.#sockets.awaitRequired({ ...call, signal });
      const outputs = this.#outputs.map((name) => this.#sockets.writeTo(name));
      const [stdout = this.#sockets.writeTo(''), stderr = stdout] = outputs;
      this.#program = await openSession(call, path, { stdin: this.#stdin, stdout, stderr });
      for (const order of this.#earlyOrders) order(this.#program);
      const code = await raceWithAbort(this.#program.ended, signal);
      await raceWithAbort(Promise.all(outputs.map((output) => finished(output.end()))), signal).catch(
        () => undefined,
      );
      return code;
    } catch (error) {
      if (this.#left.signal.aborted) return undefined;
      throw error;
    } finally {
      this.#isOver = true;
      this.#program?.close();
      this.#sockets.close();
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
