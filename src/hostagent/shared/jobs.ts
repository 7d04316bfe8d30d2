import { parseKey } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import type { ProgressAmount } from '../../api/byte-progress.ts';

/** Reports a job's progress as a short, human-readable text, and a copy's also as numbers. */
export type ReportProgress = (progress: string, bytes?: ProgressAmount) => void;

export interface JobRequest {
  /** The subject of the job, such as a volume. Each subject runs one job at a time. */
  readonly on: string;
  /** More subjects, none of which may have a job. Cancelling the job of any subject cancels it for all. */
  readonly alsoOn?: readonly string[];
  /** A description for messages, such as `creating its root disk`. */
  readonly doing: string;
  /** Called when the job, or the job that blocked it, has ended. */
  readonly wake: () => void;
  /** An outside party controls its duration. Such jobs have their own queue, so they block no others. */
  readonly isForeign?: boolean;
}

export type JobFunction = (report: ReportProgress, signal: AbortSignal) => Promise<void>;

/**
 * Background work that is too long for a reconcile, which holds a worker. A reconcile starts a job and reports its
 * progress. The job's end triggers another reconcile, which observes the result.
 */
export interface Jobs {
  /**
   * Starts the job if necessary, and returns its progress. After a failure, the next call throws the error, and the
   * one after that restarts the job.
   */
  ensure(request: JobRequest, work: JobFunction): string;
  /** Returns the job's progress, or undefined if it is not running. Throws like `ensure`. */
  find(request: Pick<JobRequest, 'doing' | 'on'>): string | undefined;
  /** Returns the numbers of the last progress of the subject's job. */
  findBytes(on: string): ProgressAmount | undefined;
  /** Whether the subject has a job. */
  isBusy(on: string): boolean;
  /** Cancels the subject's job, and waits until it has ended. */
  cancel(on: string): Promise<void>;
  /** Resolves when no job is running. */
  ended(): Promise<void>;
}

export interface JobsOptions {
  /** The maximum number of concurrent jobs of one namespace. */
  readonly maxAtOnce: number;
  /** The number of further jobs that other namespaces may run beside those. By default, as many again. */
  readonly spare?: number;
  /** Returns the namespace of a subject. By default, subjects are object keys. */
  readonly namespaceOf?: (on: string) => string;
  /**
   * If given, a failure is rethrown during an exponential backoff. A queue's backoff cannot do this, because the
   * reconcile that starts a job succeeds and resets it.
   */
  readonly clock?: Pick<Clock, 'after' | 'monotonicMs'>;
  /**
   * Whether other namespaces use this host. A namespace's job then starts only once its previous job has ended, or has
   * run for a second. Concurrent short jobs flush the disk constantly, which slows every write of the other namespaces.
   */
  readonly isShared?: () => boolean;
  /** Cancels all jobs. */
  readonly signal: AbortSignal;
}

interface Job {
  readonly doing: string;
  /**
   * The callbacks of waiting callers, keyed by their job description, so that a caller that asks repeatedly is woken only once.
   */
  readonly wakers: Map<string, () => void>;
  readonly controller: AbortController;
  progress: string;
  bytes?: ProgressAmount | undefined;
  ended: Promise<void>;
  readonly failedBefore: number;
  failure?: { readonly error: unknown; retryAtMs?: number };
}

export const queuedMessage = 'queued behind other work on its member';
/** A shorter wait is not worth a status write. */
export const queuedAfterMs = 2_000;
const paceMs = 1_000;
const firstPauseMs = 200;
const longestPauseMs = 30_000;

export function createJobs(options: JobsOptions): Jobs {
  const {
    maxAtOnce,
    spare = maxAtOnce,
    namespaceOf = namespaceOfKey,
    isShared,
    clock,
    signal: stop,
  } = options;
  const jobs = new Map<string, Job>();
  const ownQueue = new FairQueue({ workers: maxAtOnce, spareWorkers: spare });
  const foreignQueue = new FairQueue({ workers: 2 * maxAtOnce, spareWorkers: 2 * spare });

  const pacing = new FairQueue({ workers: 1, spareWorkers: Infinity });

  async function waitForTurn({ on, isForeign }: JobRequest, signal: AbortSignal): Promise<Disposable> {
    const namespace = namespaceOf(on);
    if (isForeign === true) return foreignQueue.take(namespace, signal);
    if (clock === undefined || isShared?.() !== true) return ownQueue.take(namespace, signal);
    using stack = new DisposableStack();
    const pace = stack.use(await pacing.take(namespace, signal));
    stack.use(await ownQueue.take(namespace, signal));
    stack.defer(clock.after(paceMs, () => pace[Symbol.dispose]()));
    return stack.move();
  }

  async function runJob(request: JobRequest, job: Job, work: JobFunction): Promise<void> {
    const { on, alsoOn = [] } = request;
    const signal = AbortSignal.any([stop, job.controller.signal]);
    try {
      const cancelNotice = clock?.after(
        queuedAfterMs,
        () => (job.progress = `${job.doing}: ${queuedMessage}`),
      );
      using _turn = await waitForTurn(request, signal).finally(cancelNotice);
      job.progress = job.doing;
      await work((progress, bytes) => {
        job.bytes = bytes;
        job.progress = `${job.doing}: ${progress}`;
      }, signal);
      jobs.delete(on);
    } catch (error) {
      // A cancelled job does not count as failed.
      if (signal.aborted) jobs.delete(on);
      else job.failure = { error };
    }
    for (const other of alsoOn) jobs.delete(other);
    for (const wake of job.wakers.values()) wake();
  }

  function begin(request: JobRequest, work: JobFunction): string {
    const { on, alsoOn = [], doing, wake } = request;
    const wakers = new Map([[doing, wake]]);
    const last = jobs.get(on);
    const failedBefore = last?.doing === doing ? last.failedBefore + 1 : 0;
    const job: Job = {
      doing,
      failedBefore,
      wakers,
      controller: new AbortController(),
      progress: doing,
      ended: Promise.resolve(),
    };
    for (const subject of [on, ...alsoOn]) jobs.set(subject, job);
    job.ended = runJob(request, job, work);
    return job.progress;
  }

  const find: Jobs['find'] = ({ on, doing }) => {
    const known = jobs.get(on);
    if (known?.doing !== doing) return undefined;
    if (known.failure === undefined) return known.progress;
    if (clock === undefined) jobs.delete(on);
    else if (clock.monotonicMs() >= (known.failure.retryAtMs ?? Infinity)) return undefined;
    else
      known.failure.retryAtMs ??=
        clock.monotonicMs() + Math.min(longestPauseMs, firstPauseMs * 2 ** known.failedBefore);
    throw known.failure.error;
  };

  return {
    find,
    findBytes: (on) => (jobs.get(on)?.failure === undefined ? jobs.get(on)?.bytes : undefined),
    isBusy: (on) => jobs.has(on) && jobs.get(on)?.failure === undefined,

    ensure(request, work) {
      const { on, doing, wake } = request;
      const progress = find(request);
      const known = jobs.get(on);
      if (known === undefined || known.failure !== undefined) return begin(request, work);
      known.wakers.set(doing, wake);
      return progress ?? `${doing}: waiting for this to finish: ${known.doing}`;
    },

    async cancel(on) {
      const job = jobs.get(on);
      if (job === undefined) return;
      job.controller.abort(new Error(`${job.doing} was cancelled`));
      await job.ended;
      jobs.delete(on);
    },

    async ended() {
      await Promise.all([...jobs.values()].map((job) => job.ended));
    },
  };
}

function namespaceOfKey(key: string): string {
  return parseKey(key).namespace ?? '';
}
