import type { Writable } from 'node:stream';
import { encodeJson } from '../../schema/encode-json.ts';
import type { Status } from '../../../api/api-error.ts';
import type { Clock } from '../../../base/clock.ts';
import { alignTimer } from '../../../base/align-timer.ts';
import type { Change, StoredEntry } from '../../../consensus/store/store.ts';
import type { SelectorMatchTransition, WatchEncoder } from './watch-encoder.ts';

export interface WatchStreamOptions {
  readonly response: Writable;
  readonly encoder: WatchEncoder;
  readonly clock: Clock;
  readonly allowsBookmarks: boolean;
  /** Called for each change. Returns how long it may wait for more. */
  readonly findDelayMs?: (() => number) | undefined;
}

// client-node abandons a watch that is silent for 30 s. More frequent bookmarks would be a large part of an idle member's
// wake-ups.
const bookmarkAfterMs = 24_000;
const roundedMs = 1_000; // a timer that is coalesced with others may fire this much early
const maxQueuedChanges = 10_000; // a watcher that falls further behind is cut off, and resumes

type Item = () => Buffer;

/**
 * Writes one watch's events as fast as its client reads them. Changes are queued as references and encoded only when
 * written, so that a slow client uses little memory until it is disconnected.
 */
export class WatchStream {
  readonly #options: WatchStreamOptions;
  #queue: Item[] = [];
  /**
   * The queued items from the initial catch-up. They do not count toward the limit, so that a client can resume from far
   * back.
   */
  #catchUpCount = 0;
  #isLive = false;
  #isWriting = false;
  #isEnding = false;
  #hasEnded = false;
  #revision = 0;
  #toldMs: number;
  #cancelTimer: () => void = () => undefined;
  readonly #end = Promise.withResolvers<undefined>();

  constructor(options: WatchStreamOptions) {
    this.#options = options;
    this.#toldMs = options.clock.monotonicMs();
    if (options.allowsBookmarks) this.#armBookmark();
    options.response.on('close', () => {
      this.#close();
    });
  }

  /** Resolves when the response is complete or its client is gone. */
  get ended(): Promise<undefined> {
    return this.#end.promise;
  }

  pushInitial(entries: readonly StoredEntry[]): void {
    for (const entry of entries) this.#queue.push(() => this.#options.encoder.initial(entry));
    this.#catchUpCount += entries.length;
    this.#pump();
  }

  /** Ends the catch-up. From now on, a client that falls too far behind is disconnected. */
  startLive(): void {
    this.#isLive = true;
  }

  pushChange(change: Change, transition: SelectorMatchTransition): void {
    if (this.#isEnding) return;
    this.#toldMs = this.#options.clock.monotonicMs();
    if (!this.#isLive) this.#catchUpCount += 1;
    if (this.#queue.length - this.#catchUpCount > maxQueuedChanges) this.#cutOff();
    else this.#push(() => this.#options.encoder.change(change, transition), this.#options.findDelayMs?.());
  }

  pushBookmark(revision: number, isInitialEnd: boolean): void {
    this.reached(revision);
    this.#push(() => this.#options.encoder.bookmark(revision, isInitialEnd));
  }

  /** Records that all events up to this revision have been queued. */
  reached(revision: number): void {
    this.#revision = Math.max(this.#revision, revision);
  }

  /** Ends with a Status that tells the client what to do, such as listing again. */
  fail(status: Status): void {
    this.#push(() => Buffer.from(`{"type":"ERROR","object":${encodeJson(status)}}\n`));
    this.#isEnding = true;
    this.#pump();
  }

  /** Ends after the queued events. The client resumes from the last revision that it saw. */
  finish(): void {
    if (this.#isEnding) return;
    if (this.#options.response.destroyed) {
      this.#close();
      return;
    }
    if (this.#options.allowsBookmarks && this.#revision > 0) this.pushBookmark(this.#revision, false);
    this.#isEnding = true;
    this.#pump();
  }

  #push(item: Item, delayMs = 0): void {
    if (this.#isEnding) return;
    this.#queue.push(item);
    this.#pump(delayMs);
  }

  /**
   * Delays the write by two event loop turns. The change was committed in this turn, so the writer's response goes out
   * first, then the feed to the other members, and only then this member's own watch events.
   */
  #pump(delayMs = 0): void {
    if (this.#isWriting || this.#hasEnded) return;
    this.#isWriting = true;
    if (delayMs > 0) this.#options.clock.after(delayMs, () => this.#start());
    else setImmediate(() => setImmediate(() => this.#start()));
  }

  #start(): void {
    this.#write().catch((error: unknown) => {
      this.#options.response.destroy(error instanceof Error ? error : undefined);
      this.#close();
    });
  }

  async #write(): Promise<void> {
    const { response } = this.#options;
    while (this.#queue.length > 0 && !this.#hasEnded) {
      const items = this.#queue.splice(0, 64);
      this.#catchUpCount = Math.max(0, this.#catchUpCount - items.length);
      const lines = items.map((item) => item());
      const [only] = lines;
      const hasCapacity = response.write(
        only !== undefined && lines.length === 1 ? only : Buffer.concat(lines),
      );
      if (!hasCapacity) await this.#drained();
    }
    this.#isWriting = false;
    if (!this.#isEnding || this.#hasEnded) return;
    response.end();
    this.#close();
  }

  #drained(): Promise<void> {
    const { response } = this.#options;
    return new Promise((resolve) => {
      const done = (): void => {
        response.off('drain', done);
        response.off('close', done);
        resolve();
      };
      response.on('drain', done);
      response.on('close', done);
    });
  }

  #armBookmark(): void {
    const { clock } = this.#options;
    const restMs = this.#toldMs + bookmarkAfterMs - clock.monotonicMs();
    this.#cancelTimer = clock.after(alignTimer(clock, restMs), () => {
      const nowMs = clock.monotonicMs();
      if (nowMs - this.#toldMs > bookmarkAfterMs - roundedMs) {
        this.#toldMs = nowMs;
        if (this.#revision > 0) this.pushBookmark(this.#revision, false);
      }
      if (!this.#isEnding) this.#armBookmark();
    });
  }

  #cutOff(): void {
    this.#options.response.destroy();
    this.#close();
  }

  #close(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#isEnding = true;
    this.#queue = [];
    this.#cancelTimer();
    this.#end.resolve(undefined);
  }
}
