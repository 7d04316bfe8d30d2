import type { Duplex } from 'node:stream';

import type { Clock } from '../../base/clock.ts';
import { alignTimer } from '../../base/align-timer.ts';
import { ConsensusError } from '../consensus-error.ts';
import { encodeFrame, FrameReader, type Frame, type Header } from './frame.ts';
import { decodeFailure, encodeFailure, readCount, type EncodedMessage } from './messages.ts';

export interface PeerHandlers {
  /** Handles a request from the peer. `signal` aborts when the peer cancels or the connection ends. */
  readonly answer: (frame: Frame, signal: AbortSignal) => Promise<Readonly<Record<string, unknown>>>;
  readonly push: (frame: Frame) => void;
  /** Called when any data arrives from the peer. */
  readonly heard: () => void;
  /** Called when the peer's ping is overdue: the peer may be gone, or this process was paused. */
  readonly quiet?: () => void;
  readonly closed: (reason: Error) => void;
}

export interface PeerTiming {
  readonly pingMs: number;
  /** The peer is considered gone after this long without a ping. */
  readonly silenceLimitMs: number;
}

export const defaultPeerTiming: PeerTiming = { pingMs: 1_000, silenceLimitMs: 2_200 };

// A follower that leaves this much unread is disconnected. It then reconnects and catches up.
const unreadBytesLimit = 64 * 1024 * 1024;
const requestsLimit = 4_096;
// Half of `unreadBytesLimit`, so that requests are rejected as overloaded before the connection is closed.
const unsentBytesLimit = unreadBytesLimit / 2;

export interface PeerConnectionOptions {
  readonly clock: Clock;
  readonly timing: PeerTiming;
  /** Replaces the limit in `timing`. */
  readonly silenceLimitMs?: () => number;
  readonly handlers: PeerHandlers;
  /** One side pings and the other answers, so that each wakes only once. */
  readonly leadsPings: boolean;
}

interface PendingRequest {
  readonly resolve: (frame: Frame) => void;
  readonly reject: (error: ConsensusError) => void;
}

/** One connection between two members: requests and answers both ways, pushes, and pings. */
export class PeerConnection {
  readonly #stream: Duplex;
  readonly #clock: Clock;
  readonly #timing: PeerTiming;
  readonly #silenceLimitMs: () => number;
  readonly #handlers: PeerHandlers;
  readonly #leadsPings: boolean;
  readonly #reader = new FrameReader();
  readonly #pending = new Map<number, PendingRequest>();
  readonly #answering = new Map<number, AbortController>();
  #nextId = 1;
  #flushesSoon = false;
  #heardMs: number;
  #closeReason: Error | undefined;
  #cancelPing: () => void = () => undefined;

  constructor(stream: Duplex, options: PeerConnectionOptions) {
    this.#stream = stream;
    this.#clock = options.clock;
    this.#timing = options.timing;
    this.#silenceLimitMs = options.silenceLimitMs ?? (() => options.timing.silenceLimitMs);
    this.#handlers = options.handlers;
    this.#leadsPings = options.leadsPings;
    this.#heardMs = this.#clock.monotonicMs();
    stream.on('data', (chunk: Buffer) => this.#read(chunk));
    stream.on('error', (error) => this.close(error));
    stream.on('close', () => this.close(new Error('the other member closed the connection')));
    stream.on('end', () => this.close(new Error('the other member ended the connection')));
    this.#schedulePing(this.#usualPingMs());
  }

  get isClosed(): boolean {
    return this.#closeReason !== undefined;
  }

  /**
   * Rejects with `NotLeader` or `Overloaded` if the request was not sent, with the peer's own error if the peer refused it,
   * and with `Unknown` if the response was lost.
   */
  async request(encoded: EncodedMessage, method: string, signal: AbortSignal): Promise<Frame> {
    if (this.#closeReason !== undefined) throw notSent(this.#closeReason);
    if (signal.aborted) throw new ConsensusError('Timeout', `asking the leader to ${method}`);
    if (this.#pending.size >= requestsLimit || this.#stream.writableLength > unsentBytesLimit) {
      throw new ConsensusError(
        'Overloaded',
        `asking the leader to ${method} behind ${this.#pending.size} others`,
      );
    }
    const id = this.#nextId;
    this.#nextId += 1;
    const { promise, resolve, reject } = Promise.withResolvers<Frame>();
    this.#pending.set(id, { resolve, reject });
    const giveUp = (): void => {
      reject(unanswered(method, signal.reason));
      this.#write(encodeFrame({ kind: 'cancel', id }));
    };
    signal.addEventListener('abort', giveUp, { once: true });
    this.#write(encodeFrame({ kind: 'request', id, method, ...encoded.fields }, encoded.payload));
    try {
      return await promise;
    } finally {
      this.#pending.delete(id);
      signal.removeEventListener('abort', giveUp);
    }
  }

  /**
   * Pushes are flushed after the responses of the same event loop turn, on all connections, because callers wait for those.
   * With `delayMs`, the push waits up to that long for others. Any other frame flushes it too.
   */
  push(frame: Uint8Array, delayMs = 0): void {
    if (this.#closeReason !== undefined) return;
    const isFirst = this.#stream.writableCorked === 0;
    if (isFirst) this.#stream.cork();
    if (delayMs === 0) setImmediate(() => this.#stream.uncork());
    else if (isFirst) this.#clock.after(delayMs, () => this.#stream.uncork());
    this.#send(frame);
  }

  /** Resolves when what was pushed has left this process, or the connection ended. */
  async drained(): Promise<void> {
    if (this.#closeReason !== undefined || !this.#stream.writableNeedDrain) return;
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const wake = (): void => resolve(undefined);
    this.#stream.once('drain', wake).once('close', wake);
    await promise;
    this.#stream.off('drain', wake).off('close', wake);
  }

  close(reason: Error): void {
    if (this.#closeReason !== undefined) return;
    this.#closeReason = reason;
    this.#cancelPing();
    this.#stream.destroy();
    for (const { reject } of this.#pending.values()) reject(unanswered('answer', reason));
    for (const answering of this.#answering.values()) answering.abort(reason);
    this.#handlers.closed(reason);
  }

  /** Coalesces the frames of one tick into one write, because a batch answers many requests on the same connection. */
  #write(bytes: Uint8Array): void {
    if (this.#closeReason !== undefined) return;
    if (!this.#flushesSoon) {
      this.#flushesSoon = true;
      if (this.#stream.writableCorked === 0) this.#stream.cork();
      process.nextTick(() => {
        this.#flushesSoon = false;
        this.#stream.uncork();
      });
    }
    this.#send(bytes);
  }

  #send(bytes: Uint8Array): void {
    this.#stream.write(bytes);
    if (this.#stream.writableLength > unreadBytesLimit) {
      this.close(new Error(`the other member left ${this.#stream.writableLength} bytes unread`));
    }
  }

  #read(chunk: Buffer): void {
    this.#heardMs = this.#clock.monotonicMs();
    this.#handlers.heard();
    try {
      for (const frame of this.#reader.push(chunk)) {
        if (!this.isClosed) this.#handle(frame);
      }
    } catch (error) {
      // After an invalid frame or a gap in the feed, the rest of the stream cannot be trusted.
      this.close(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #handle(frame: Frame): void {
    const { header } = frame;
    // The id is echoed in the response, so make sure that it is a number and not arbitrary, deeply nested JSON.
    const readId = (): number => readCount(header['id']);
    switch (header.kind) {
      case 'request':
        void this.#answer(readId(), frame);
        return;
      case 'response':
        this.#pending.get(readId())?.resolve(frame);
        return;
      case 'failure':
        this.#pending.get(readId())?.reject(decodeFailure(header));
        return;
      case 'cancel':
        this.#answering.get(readId())?.abort(new Error('the other member cancelled the request'));
        return;
      case 'push':
        this.#handlers.push(frame);
        return;
      case 'ping':
        if (this.#leadsPings) return;
        this.#write(encodeFrame(ping));
        this.#cancelPing();
        this.#schedulePing(this.#usualPingMs());
        return;
    }
  }

  async #answer(id: number, frame: Frame): Promise<void> {
    const controller = new AbortController();
    try {
      if (this.#answering.size >= requestsLimit) {
        throw new ConsensusError('Overloaded', `answering ${requestsLimit} requests of one member`);
      }
      this.#answering.set(id, controller);
      const fields = await this.#handlers.answer(frame, controller.signal);
      this.#write(encodeFrame({ kind: 'response', id, ...fields }));
    } catch (error) {
      this.#write(encodeFrame({ kind: 'failure', id, ...encodeFailure(error) }));
    } finally {
      this.#answering.delete(id);
    }
  }

  /** Returns this side's ping interval. The answering side waits longer, so it pings only if the other side has not. */
  #usualPingMs(): number {
    const { pingMs } = this.#timing;
    return this.#leadsPings ? alignTimer(this.#clock, pingMs, pingMs) : pingMs * answererPings;
  }

  #schedulePing(ms: number): void {
    const dueMs = this.#clock.monotonicMs() + ms;
    this.#cancelPing = this.#clock.after(ms, () => {
      const nowMs = this.#clock.monotonicMs();
      const silentMs = nowMs - this.#heardMs;
      // If this process was paused, the peer's data is still unread, so the silence is not the peer's fault.
      const isLate = nowMs - dueMs > this.#timing.pingMs / 2;
      if (silentMs > this.#silenceLimitMs() && !isLate) {
        this.close(new Error(`the other member was silent for ${Math.round(silentMs)} ms`));
        return;
      }
      if (silentMs > this.#timing.pingMs * quietPings) this.#handlers.quiet?.();
      this.#write(encodeFrame(ping));
      this.#schedulePing(this.#leadsPings ? this.#usualPingMs() : this.#timing.pingMs);
    });
  }
}

const ping: Header = { kind: 'ping' };
// The silence, in ping intervals, after which a ping is overdue. The two sides' timers drift, but never this far.
const quietPings = 1.2;
// The timer of the side that answers pings, in ping intervals. Slightly above `quietPings`, so that the first check after a
// missed ping reports the peer as quiet.
const answererPings = 1.3;

function notSent(cause: Error): ConsensusError {
  return new ConsensusError('NotLeader', 'asking the leader over a closed connection', { cause });
}

function unanswered(method: string, cause: unknown): ConsensusError {
  return new ConsensusError('Unknown', `waiting for the leader to ${method}`, { cause });
}
