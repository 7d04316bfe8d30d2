import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { ConsensusError, isConsensusError } from '../consensus-error.ts';
import type { CommitTarget, CommitTargetHolder } from './commit-target.ts';
import type { StoreState } from './state/store-state.ts';
import type {
  CommitResult,
  LeadershipView,
  RangeOptions,
  RangeResult,
  StoredEntry,
  StoreStatistics,
  Transaction,
  WatchCallback,
  WatchEndCallback,
  WatchHandle,
} from './store.ts';
import type { TransactionIds } from './transaction-ids.ts';
import { assertWellFormed } from './well-formed.ts';
import type { WritableStore } from './writable-store.ts';

export interface ReplicatedStoreOptions {
  readonly clock: Clock;
  readonly state: StoreState;
  readonly targets: CommitTargetHolder;
  readonly leadership: LeadershipView;
  readonly transactionIds: TransactionIds;
  readonly readStatistics: () => StoreStatistics;
  /** How long a write or read barrier waits for a leader: a few election timeouts. */
  readonly leaderTimeoutMs: number;
}

// The timeout for callers that set no earlier deadline.
const commitLimitMs = 30_000;
const barrierLimitMs = 10_000;
// Fractions of `leaderTimeoutMs`: how long to wait for a leader after startup, and once there has been none for long. They
// are small because kubectl makes five attempts in a row before it reports an error.
const startPart = 2 / 3;
const hopelessPart = 1 / 30;
// The limit of pending writes bounds memory, because writes that wait for a leader keep their values in it.
const pendingLimit = 8_192;

/** One member's store. Reads come from its own memory, and writes go through the leader. */
export class ReplicatedStore implements WritableStore {
  readonly leadership: LeadershipView;
  readonly #options: ReplicatedStoreOptions;
  readonly #state: StoreState;
  readonly #barrier: SharedRound;
  #pending = 0;

  constructor(options: ReplicatedStoreOptions) {
    this.#options = options;
    this.#state = options.state;
    this.leadership = options.leadership;
    this.#barrier = new SharedRound(() => this.#runBarrier());
  }

  get revision(): number {
    return this.#state.revision;
  }

  get compactedRevision(): number {
    return this.#state.compactedRevision;
  }

  get(key: string): StoredEntry | undefined {
    return this.#state.get(key);
  }

  range(prefix: string, options?: RangeOptions): RangeResult {
    return this.#state.range(prefix, options);
  }

  watch(prefix: string, fromRevision: number, deliver: WatchCallback, ended: WatchEndCallback): WatchHandle {
    return this.#state.watch(prefix, fromRevision, deliver, ended);
  }

  readStatistics(): StoreStatistics {
    return this.#options.readStatistics();
  }

  waitForRevision(revision: number, signal: AbortSignal): Promise<void> {
    return this.#state.waitForRevision(revision, signal);
  }

  async commit(transaction: Transaction, signal: AbortSignal): Promise<CommitResult> {
    assertWellFormed(transaction);
    if (this.#pending >= pendingLimit) {
      throw new ConsensusError('Overloaded', `too many pending writes: ${this.#pending} are in progress`);
    }
    this.#pending += 1;
    try {
      return await this.#commit(transaction, signal);
    } finally {
      this.#pending -= 1;
    }
  }

  async #commit(transaction: Transaction, signal: AbortSignal): Promise<CommitResult> {
    const { clock, transactionIds } = this.#options;
    using deadline = createDeadline(clock, commitLimitMs, 'committing', signal);
    const transactionId = transactionIds.next();
    const startRevision = this.#state.revision;
    const waitLimit = this.#startWaitLimit();
    let target = await this.#waitForTarget(() => true, waitLimit, deadline.signal);
    for (;;) {
      const failed = target;
      try {
        const result = await target.submit(transaction, transactionId, deadline.signal);
        return await this.#afterOwnCache(result, deadline.signal);
      } catch (error) {
        if (deadline.signal.aborted || !isConsensusError(error)) throw error;
        if (error.code !== 'NotLeader' && error.code !== 'Unknown') throw error;
        target = await this.#nextTarget(failed, error, waitLimit, deadline.signal);
        if (error.code === 'NotLeader') continue;
        const written = await this.#findOutcome(target, transactionId, startRevision, error, deadline.signal);
        if (written !== undefined) return { kind: 'committed', revision: written };
        // The lookup proved that nothing was written, so the same transaction may be tried again.
      }
    }
  }

  async readBarrier(signal: AbortSignal): Promise<void> {
    try {
      await raceWithAbort(this.#barrier.join(), signal);
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new ConsensusError('Timeout', 'waiting for a read point', { cause });
    }
  }

  async #runBarrier(): Promise<void> {
    using deadline = createDeadline(this.#options.clock, barrierLimitMs, 'asking for a read point');
    const { signal } = deadline;
    const waitLimit = this.#startWaitLimit();
    let target = await this.#waitForTarget(() => true, waitLimit, signal);
    for (;;) {
      try {
        await this.#state.waitForRevision(await target.readPoint(signal), signal);
        return;
      } catch (error) {
        // Asking again is harmless, so a lost answer counts as a request that was not sent.
        const isGone = isConsensusError(error, 'NotLeader') || isConsensusError(error, 'Unknown');
        if (signal.aborted || !isGone) throw error;
        const notAsked = new ConsensusError('NotLeader', 'asking for a read point', { cause: error });
        target = await this.#nextTarget(target, notAsked, waitLimit, signal);
      }
    }
  }

  /**
   * Returns a function that gives the remaining wait for a leader, in milliseconds. Time spent on an unresponsive leader is
   * deducted, but at least half of `leaderTimeoutMs` remains, so that a new election can finish.
   */
  #startWaitLimit(): () => number {
    const { clock, leaderTimeoutMs } = this.#options;
    const endMs = clock.monotonicMs() + leaderTimeoutMs;
    return () => Math.max(endMs - clock.monotonicMs(), leaderTimeoutMs / 2);
  }

  #waitForTarget(
    suits: (target: CommitTarget) => boolean,
    waitLimit: () => number,
    signal: AbortSignal,
  ): Promise<CommitTarget> {
    return this.#options.targets.wait(suits, this.#capWait(waitLimit()), signal);
  }

  /**
   * Shortens the wait when there has been no leader for long, so that later callers fail fast. On a member that has just
   * started, all callers share one wait from its start, because other members have probably stopped too.
   */
  #capWait(waitMs: number): number {
    const { targets, leaderTimeoutMs } = this.#options;
    const limitMs = targets.hasLed ? leaderTimeoutMs : leaderTimeoutMs * startPart;
    const leftMs = limitMs - targets.leaderlessMs;
    if (leftMs <= 0) return leaderTimeoutMs * hopelessPart;
    return targets.hasLed ? waitMs : leftMs;
  }

  async #nextTarget(
    failed: CommitTarget,
    error: ConsensusError,
    waitLimit: () => number,
    signal: AbortSignal,
  ): Promise<CommitTarget> {
    const isNewer = (target: CommitTarget): boolean => target !== failed && target.term >= failed.term;
    try {
      return await this.#waitForTarget(isNewer, waitLimit, signal);
    } catch (cause) {
      // Without a leader, an unknown outcome stays unknown. A write that was never sent fails with the error of the wait.
      throw error.code === 'Unknown' ? error : cause;
    }
  }

  /** Returns the revision at which the transaction was committed, or undefined if it certainly was not. */
  async #findOutcome(
    target: CommitTarget,
    transactionId: string,
    startRevision: number,
    unknown: ConsensusError,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const { history } = await this.#settledState(target, unknown, signal);
    if (history.floor > startRevision) throw unknown;
    return history.find(startRevision, transactionId);
  }

  async #settledState(
    target: CommitTarget,
    unknown: ConsensusError,
    signal: AbortSignal,
  ): Promise<StoreState> {
    try {
      await this.#state.waitForRevision(target.settledRevision, signal);
      return this.#state;
    } catch {
      // The deadline passed before the outcome was found, and the original `Unknown` error describes that better.
      throw unknown;
    }
  }

  async #afterOwnCache(result: CommitResult, signal: AbortSignal): Promise<CommitResult> {
    if (result.kind === 'conflict') return result;
    const { clock, leaderTimeoutMs } = this.#options;
    using deadline = createDeadline(clock, leaderTimeoutMs, "waiting for this member's own write", signal);
    try {
      await this.#state.waitForRevision(result.revision, deadline.signal);
    } catch (error) {
      if (!isConsensusError(error, 'Timeout')) throw error;
      // This member was partitioned just after the response. The write is committed, so report that despite the stale
      // cache.
    }
    return result;
  }
}

/**
 * Lets many callers share one expensive round. A caller must not join a round that began before its
 * call, because the answer would be too old; all callers that come while one runs share the next.
 */
class SharedRound {
  readonly #run: () => Promise<void>;
  #current: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  constructor(run: () => Promise<void>) {
    this.#run = run;
  }

  join(): Promise<void> {
    if (this.#current === undefined) return this.#start();
    const startNext = (): Promise<void> => this.#start();
    this.#next ??= this.#current.then(startNext, startNext);
    return this.#next;
  }

  #start(): Promise<void> {
    this.#next = undefined;
    const round = this.#run().finally(() => {
      if (this.#current === round) this.#current = undefined;
    });
    this.#current = round;
    return round;
  }
}
