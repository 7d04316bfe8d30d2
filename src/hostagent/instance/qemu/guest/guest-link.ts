import { randomInt } from 'node:crypto';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../../base/clock.ts';
import { HostError } from '../../../exec/host-error.ts';

/** Receives the guest agent's messages for one session or query. */
export interface GuestListener {
  /** Returns false for a message that violates the protocol. */
  hear(type: string, bytes: Buffer): boolean;
  fail(error: Error): void;
}

export interface GuestChannel {
  send(type: string, bytes?: Buffer): void;
  close(): void;
}

// The size limits must match those in `native/muster-guest/guest.h`.
export const chunkBytes = 49_152;
export const messageBytes = 4 * chunkBytes;

const longestLine = 2 * chunkBytes;
const maxUnsentBytes = 16 * 1024 * 1024;
const maxUnsentMessages = 4_096;
// The delay that a guest is charged for its input. It is many times the processing time, because musterd has
// only one thread.
const priceMs = { read: 0.2, line: 0.2, byte: 1 / 2 ** 17, junk: 10, endlessLine: 1_000 };
const creditMs = 200;
const longestPauseMs = 5_000;

/**
 * The host's end of the port that `native/muster-guest/main.c` describes. The guest's root can write anything to
 * it, so all buffers are bounded, and reading pauses for a while if a guest sends too much.
 */
export class GuestLink {
  readonly #socket: Duplex;
  readonly #clock: Clock;
  readonly #onUp: (() => void) | undefined;
  readonly #listeners = new Map<number, GuestListener>();
  #lastId = randomInt(2 ** 30);
  #helloId = 0;
  #isUp = false;
  #rest = '';
  #unsentCount = 0;
  #paidAtMs = -Infinity;

  constructor(socket: Duplex, clock: Clock, onUp?: () => void) {
    this.#onUp = onUp;
    this.#socket = socket;
    this.#clock = clock;
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    socket.on('close', () => this.#failAll('the virtual machine has stopped'));
    this.#greet();
  }

  /** Whether an agent has responded. It may have hung or exited since. */
  get isUp(): boolean {
    return this.#isUp;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  open(listener: GuestListener): GuestChannel {
    const id = (this.#lastId += 1);
    this.#listeners.set(id, listener);
    return {
      send: (type, bytes) => {
        if (this.#listeners.has(id)) this.#send(type, id, bytes);
      },
      close: () => void this.#listeners.delete(id),
    };
  }

  #greet(): void {
    this.#helloId = this.#lastId += 1;
    // Ends the line that an earlier musterd may have left unfinished.
    this.#send('\nH', this.#helloId);
  }

  #send(type: string, id: number, bytes?: Buffer): void {
    this.#unsentCount += 1;
    if (this.#socket.writableLength > maxUnsentBytes || this.#unsentCount > maxUnsentMessages)
      this.#socket.destroy();
    else
      this.#socket.write(
        `${type}${id} ${bytes?.toString('base64') ?? ''}.\n`,
        () => (this.#unsentCount -= 1),
      );
  }

  #read(chunk: Buffer): void {
    const [first = '', ...others] = chunk.toString('latin1').split('\n');
    const lines = [this.#rest + first, ...others];
    this.#rest = lines.pop() ?? '';
    let costMs = priceMs.read + chunk.length * priceMs.byte;
    for (const line of lines) costMs += this.#hear(line) ? priceMs.line : priceMs.junk;
    if (this.#rest.length > longestLine) {
      this.#rest = '';
      costMs += priceMs.endlessLine;
    }
    this.#charge(Math.min(costMs, longestPauseMs));
  }

  #charge(costMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#paidAtMs = Math.max(this.#paidAtMs, nowMs - creditMs) + costMs;
    if (this.#paidAtMs <= nowMs) return;
    this.#socket.pause();
    this.#clock.after(this.#paidAtMs - nowMs, () => this.#socket.resume());
  }

  #hear(line: string): boolean {
    const [head, type = '', number] = /^(\w)(\d{1,10}) /.exec(line) ?? [];
    if (head === undefined || !line.endsWith('.')) return false;
    const id = Number(number);
    if (type === 'S') {
      this.#failAll('the guest or its agent has restarted');
      this.#greet();
    }
    if (type === 'H' && id === this.#helloId) {
      this.#isUp = true;
      this.#onUp?.();
    }
    return this.#listeners.get(id)?.hear(type, Buffer.from(line.slice(head.length, -1), 'base64')) ?? false;
  }

  #failAll(why: string): void {
    const listeners = [...this.#listeners.values()];
    this.#isUp = false;
    this.#listeners.clear();
    for (const listener of listeners) listener.fail(new HostError('Unavailable', why));
  }
}
