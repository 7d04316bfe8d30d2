import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import { isHostError } from '../exec/host-error.ts';
import {
  createJobs,
  type Jobs,
  type ReportProgress,
  type JobFunction,
  queuedAfterMs,
  queuedMessage,
} from './jobs.ts';
import type { ProgressAmount } from '../../api/byte-progress.ts';

export interface CopyPass {
  /** Identifies one pass of the disk copy. A request with another ID replaces the running pass. */
  readonly id: string;
  readonly namespace: string;
  /** The instance is stopped during this pass. */
  readonly isLast: boolean;
  /** The instance moves live, so it keeps running. */
  readonly isLive?: boolean;
  readonly work: JobFunction;
  /** Called when the pass has ended. */
  readonly wake: () => void;
  /** Notifies the source that no further pass follows. */
  readonly end: () => Promise<void>;
}

export interface CopyState {
  readonly kind: 'done' | 'failed' | 'working';
  readonly message?: string | undefined;
  readonly byteProgress?: ProgressAmount | undefined;
}

const retryMs = 2_000;
// How long a failing copy is retried. That is longer than the cluster usually takes to notice that the source is
// offline, which makes the move wait instead.
const timeoutMs = 60_000;
// An attempt that ran this long counts as progress, so its failure starts a new retry period (`timeoutMs`).
const headwayMs = 5 * 60_000;

/** The copy jobs for instances that are moving to this host, by key. */
export class IncomingMoveJobs {
  readonly #clock: Clock;
  readonly #passes = new Map<string, { readonly pass: CopyPass; state: CopyState }>();
  readonly #jobs: Jobs;
  readonly #reportsBytes: () => boolean;
  readonly #first = new FairQueue({ workers: 8, spareWorkers: 8 });
  /** Final passes have a separate limit, so that a stopped instance never waits behind running ones. */
  readonly #last = new FairQueue({ workers: 16, spareWorkers: 16 });
  /** Live moves have a separate limit, because a guest can make its live move last for hours. */
  readonly #live = new FairQueue({ workers: 16, spareWorkers: 16 });

  /** `reportsBytes` is false while the cluster has members that would leave `byteProgress` in a status. */
  constructor(clock: Clock, signal: AbortSignal, reportsBytes: () => boolean = () => true) {
    this.#reportsBytes = reportsBytes;
    this.#clock = clock;
    this.#jobs = createJobs({ maxAtOnce: Infinity, signal });
  }

  /** Returns the state of the pass. Starts it if necessary, and cancels any other pass for this key. */
  async ensure(key: string, pass: CopyPass): Promise<CopyState> {
    const known = this.#passes.get(key);
    if (known?.pass.id === pass.id) return known.state;
    await this.pause(key);
    const begun: { readonly pass: CopyPass; state: CopyState } = { pass, state: { kind: 'working' } };
    this.#passes.set(key, begun);
    const report: ReportProgress = (message, bytes) => {
      begun.state = {
        kind: 'working',
        message,
        ...(bytes && this.#reportsBytes() && { byteProgress: bytes }),
      };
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

  /** Call this when the move has ended, successfully or not. */
  async drop(key: string): Promise<void> {
    const known = this.#passes.get(key);
    if (known === undefined) return;
    await this.pause(key);
    this.#passes.delete(key);
    // Not awaited, because the source eventually cleans up by itself.
    known.pass.end().catch(() => undefined);
  }

  async ended(): Promise<void> {
    await this.#jobs.ended();
  }

  /** Each attempt takes its own worker, so that a pass that waits for a retry does not block others. */
  async #persist(
    { namespace, work, isLast, isLive }: CopyPass,
    report: ReportProgress,
    signal: AbortSignal,
  ): Promise<CopyState> {
    const clock = this.#clock;
    const usual = isLast ? this.#last : this.#first;
    const queue = isLive === true ? this.#live : usual;
    let failingSinceMs = Infinity;
    for (;;) {
      const cancelNotice = clock.after(queuedAfterMs, () => report(queuedMessage));
      const worker = await queue.take(namespace, signal).finally(cancelNotice);
      const startMs = clock.monotonicMs();
      try {
        using _worker = worker;
        await work(report, signal);
        return { kind: 'done' };
      } catch (error) {
        signal.throwIfAborted();
        const nowMs = clock.monotonicMs();
        failingSinceMs = nowMs - startMs > headwayMs ? nowMs : Math.min(failingSinceMs, nowMs);
        const isHopeless =
          isHostError(error, 'InUse', 'NoSpace', 'NotSupported') || nowMs - failingSinceMs >= timeoutMs;
        if (isHopeless) return { kind: 'failed', message: describeError(error) };
        report(`retrying after ${describeError(error)}`);
        await clock.sleep(retryMs, signal);
      }
    }
  }
}
