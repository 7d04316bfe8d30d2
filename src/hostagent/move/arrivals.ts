import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { isHostError } from '../exec/host-error.ts';
import { createJobs, createTurns, type Jobs, type ReportProgress, type Work } from '../jobs.ts';

export interface CopyPass {
  /** A different ID means different work. */
  readonly id: string;
  /** The instance is stopped during this pass. */
  readonly isLast: boolean;
  /** The instance moves live, so it keeps running. */
  readonly isLive?: boolean;
  readonly work: Work;
  /** Called when the pass has ended. */
  readonly wake: () => void;
  /** Tells the source that no further pass follows. */
  readonly end: () => Promise<void>;
}

export interface CopyState {
  readonly kind: 'done' | 'failed' | 'working';
  readonly message?: string | undefined;
}

const retryMs = 2_000;
// Longer than the cluster usually takes to notice that the source is offline, which makes a move wait instead.
const patienceMs = 60_000;
// A try that lasted this long has made headway, and its failure is a new one.
const headwayMs = 5 * 60_000;

/** The copying that this host does for instances that move here, by their keys. */
export class Arrivals {
  readonly #clock: Clock;
  readonly #passes = new Map<string, { readonly pass: CopyPass; state: CopyState }>();
  readonly #jobs: Jobs;
  readonly #first = createTurns(8);
  /** Apart, so that an instance that stands still never waits behind those that run. */
  readonly #last = createTurns(16);
  /** Apart, since a guest can make its own last for hours. */
  readonly #live = createTurns(16);

  constructor(clock: Clock, signal: AbortSignal) {
    this.#clock = clock;
    this.#jobs = createJobs({ mostAtOnce: Infinity, signal });
  }

  /** How far the pass is; begins it if need be, and gives up another one. */
  async ensure(key: string, pass: CopyPass): Promise<CopyState> {
    const known = this.#passes.get(key);
    if (known?.pass.id === pass.id) return known.state;
    await this.pause(key);
    const begun: { readonly pass: CopyPass; state: CopyState } = { pass, state: { kind: 'working' } };
    this.#passes.set(key, begun);
    const report: ReportProgress = (message) => {
      begun.state = { kind: 'working', message };
    };
    this.#jobs.ensure({ on: key, doing: 'copying', wake: pass.wake }, async (_report, signal) => {
      begun.state = await this.#persist(pass, report, signal);
    });
    return begun.state;
  }

  /** Resolves when nothing writes to the copy any more. */
  async pause(key: string): Promise<void> {
    await this.#jobs.cancel(key);
  }

  /** The move is over, in whatever way. */
  async drop(key: string): Promise<void> {
    const known = this.#passes.get(key);
    if (known === undefined) return;
    await this.pause(key);
    this.#passes.delete(key);
    // Nobody waits for it: the source tidies up by itself in the end.
    known.pass.end().catch(() => undefined);
  }

  async ended(): Promise<void> {
    await this.#jobs.ended();
  }

  /** Each try takes a turn of its own: who waits for the next one holds up nobody. */
  async #persist(
    { work, isLast, isLive }: CopyPass,
    report: ReportProgress,
    signal: AbortSignal,
  ): Promise<CopyState> {
    const clock = this.#clock;
    const usual = isLast ? this.#last : this.#first;
    const takeTurn = isLive === true ? this.#live : usual;
    let failingSinceMs = Infinity;
    for (;;) {
      const turn = await takeTurn(signal);
      const startMs = clock.monotonicMs();
      try {
        using _turn = turn;
        await work(report, signal);
        return { kind: 'done' };
      } catch (error) {
        signal.throwIfAborted();
        const nowMs = clock.monotonicMs();
        failingSinceMs = nowMs - startMs > headwayMs ? nowMs : Math.min(failingSinceMs, nowMs);
        const isHopeless =
          isHostError(error, 'InUse', 'NoSpace', 'NotSupported') || nowMs - failingSinceMs >= patienceMs;
        if (isHopeless) return { kind: 'failed', message: describeError(error) };
        report(`retrying after ${describeError(error)}`);
        await clock.sleep(retryMs, signal);
      }
    }
  }
}
