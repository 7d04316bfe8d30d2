import type { Clock } from '../base/clock.ts';

/** Says how far a job is, in a few words for people. */
export type Tell = (progress: string) => void;

export interface JobRequest {
  /** What is worked on, such as a volume. One job at a time; others wait. */
  readonly on: string;
  /** What is done to it, for people: `making its root disk`. */
  readonly doing: string;
  /** Called when it has ended, or when what it had to wait for has: look again. */
  readonly wake: () => void;
  /** Somebody outside decides how long it takes. Such jobs take turns among themselves, and hold up no others. */
  readonly isForeign?: boolean;
}

export type Work = (tell: Tell, signal: AbortSignal) => Promise<void>;

/**
 * What takes longer than a pass of an agent, which holds one of few workers. A pass begins it, says how far it is and
 * ends; the end of the job brings the next pass, which sees on the host what has come of it.
 */
export interface Jobs {
  /**
   * How far it is, for people; begins it if need be. What it threw, the next call throws, and the one after that
   * begins anew.
   */
  ensure(request: JobRequest, work: Work): string;
  /** How far it is; undefined when nobody does that. Throws like `ensure`. */
  find(request: Pick<JobRequest, 'doing' | 'on'>): string | undefined;
  /** Whether anything is being done to it. */
  isBusy(on: string): boolean;
  /** Gives up what is being done to it, and waits until it has ended. */
  cancel(on: string): Promise<void>;
  /** Resolves when nothing is at work. */
  ended(): Promise<void>;
}

export interface JobsOptions {
  /** At most so many at the same time; the others wait for their turn. */
  readonly mostAtOnce: number;
  /**
   * With one, a failure is thrown again and again for a while, longer after each in a row. A queue's own backoff does not do:
   * the pass that begins a job succeeds, and so resets it.
   */
  readonly clock?: Pick<Clock, 'monotonicMs'>;
  /** Gives up everything. */
  readonly signal: AbortSignal;
}

interface Job {
  readonly doing: string;
  /** By what each wants to do: whoever asks again is told once. */
  readonly wakers: Map<string, () => void>;
  readonly controller: AbortController;
  progress: string;
  ended: Promise<void>;
  readonly failedBefore: number;
  failure?: { readonly error: unknown; retryAtMs?: number };
}

const firstPauseMs = 200;
const longestPauseMs = 30_000;

export function createJobs({ mostAtOnce, clock, signal: stop }: JobsOptions): Jobs {
  const jobs = new Map<string, Job>();
  const ownTurns = createTurns(mostAtOnce);
  const foreignTurns = createTurns(2 * mostAtOnce);

  async function carryOut({ on, isForeign }: JobRequest, job: Job, work: Work): Promise<void> {
    const signal = AbortSignal.any([stop, job.controller.signal]);
    try {
      using _turn = await (isForeign === true ? foreignTurns : ownTurns)(signal);
      await work((progress) => {
        job.progress = `${job.doing}: ${progress}`;
      }, signal);
      jobs.delete(on);
    } catch (error) {
      // What is given up has failed for nobody.
      if (signal.aborted) jobs.delete(on);
      else job.failure = { error };
    }
    for (const wake of job.wakers.values()) wake();
  }

  function begin(request: JobRequest, work: Work): string {
    const { on, doing, wake } = request;
    const wakers = new Map([[doing, wake]]);
    const last = jobs.get(on);
    const failedBefore = last?.doing === doing ? last.failedBefore + 1 : 0;
    const job: Job = {
      ...{ doing, failedBefore, wakers, controller: new AbortController() },
      ...{ progress: doing, ended: Promise.resolve() },
    };
    jobs.set(on, job);
    job.ended = carryOut(request, job, work);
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

type TakeTurn = (signal: AbortSignal) => Promise<Disposable>;

export function createTurns(most: number): TakeTurn {
  const waiting = new Set<() => void>();
  const taken = { count: 0 };
  const turn: Disposable = {
    [Symbol.dispose]() {
      const [next] = waiting;
      // Whoever has waited longest takes it over.
      if (next === undefined) taken.count -= 1;
      else next();
    },
  };
  return (signal) =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      if (taken.count < most) {
        taken.count += 1;
        resolve(turn);
        return;
      }
      const leave = (): void => {
        waiting.delete(enter);
        reject(signal.reason as Error);
      };
      const enter = (): void => {
        waiting.delete(enter);
        signal.removeEventListener('abort', leave);
        resolve(turn);
      };
      waiting.add(enter);
      signal.addEventListener('abort', leave, { once: true });
    });
}
