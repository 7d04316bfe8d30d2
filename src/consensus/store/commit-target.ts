import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { CommitResult, Transaction, LeadershipView } from './store.ts';

/** The current destination of this member's writes: its own sequencer, or a connection to the leader's. */
export interface CommitTarget {
  readonly term: number;
  /** Name of the member that leads. */
  readonly leader: string;
  readonly isLocal: boolean;
  /** A revision that covers every commit under earlier leaders or connections. A write absent at it was never committed. */
  readonly settledRevision: number;
  /** Rejects with `Unknown` if the write was sent and its response is lost, and with `NotLeader` if it was not sent. */
  submit(transaction: Transaction, transactionId: string, signal: AbortSignal): Promise<CommitResult>;
  readPoint(signal: AbortSignal): Promise<number>;
}

/** Holds the current commit target, and lets callers wait for one. */
export class CommitTargetHolder {
  readonly #clock: Clock;
  /** The leaders that this member has known and lost since it started. */
  readonly formerLeaders = new Set<string>();
  readonly #listeners = new Set<() => void>();
  #current: CommitTarget | undefined;
  #lostMs: number;
  #firstTerm: number | undefined;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lostMs = clock.monotonicMs();
  }

  get current(): CommitTarget | undefined {
    return this.#current;
  }

  /** How long this member has known no leader, at most since it started. */
  get leaderlessMs(): number {
    return this.#current === undefined ? this.#clock.monotonicMs() - this.#lostMs : 0;
  }

  /** Whether this member has known a leader since it started. */
  get hasLed(): boolean {
    return this.#firstTerm !== undefined;
  }

  get firstTerm(): number | undefined {
    return this.#firstTerm;
  }

  set(target: CommitTarget | undefined): void {
    if (this.#current !== undefined) {
      this.#lostMs = this.#clock.monotonicMs();
      this.formerLeaders.add(this.#current.leader);
    }
    this.#firstTerm ??= target?.term;
    this.#current = target;
    this.#announce();
  }

  /** Clears `target`, unless it has already been replaced. */
  clear(target: CommitTarget): void {
    if (this.#current === target) this.set(undefined);
  }

  close(): void {
    this.#isClosed = true;
    this.set(undefined);
  }

  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => this.#listeners.delete(changed);
  }

  /** Returns the current or next target that `suits` accepts, waiting up to `timeoutMs`. */
  async wait(
    suits: (target: CommitTarget) => boolean,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<CommitTarget> {
    using deadline = createDeadline(this.#clock, timeoutMs, 'waiting for a leader', signal);
    for (;;) {
      if (this.#isClosed) throw new ConsensusError('Closed', 'waiting for a leader while shutting down');
      if (this.#current !== undefined && suits(this.#current)) return this.#current;
      if (deadline.signal.aborted) throw noLeader(signal, deadline.signal.reason);
      await this.#nextChange(deadline.signal);
    }
  }

  async #nextChange(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const wake = (): void => resolve(undefined);
    const unsubscribe = this.subscribe(wake);
    signal.addEventListener('abort', wake, { once: true });
    await promise;
    unsubscribe();
    signal.removeEventListener('abort', wake);
  }

  #announce(): void {
    for (const changed of [...this.#listeners]) changed();
  }
}

/** Builds the error for a failed wait for a leader. The wait is far longer than an election, so a timeout means no quorum. */
function noLeader(signal: AbortSignal, cause: unknown): ConsensusError {
  if (signal.aborted) return new ConsensusError('Timeout', 'waiting for a leader', { cause });
  return new ConsensusError('NoQuorum', 'waiting for a leader: the voters have no quorum', { cause });
}

/** Derives the leader from the commit target, so that the two cannot disagree. */
export function createLeadershipView(targets: CommitTargetHolder): LeadershipView {
  return {
    get leadingTerm() {
      const target = targets.current;
      return target?.isLocal === true ? target.term : undefined;
    },
    get firstTerm() {
      return targets.firstTerm;
    },
    formerLeaders: targets.formerLeaders,
    get leader() {
      return targets.current?.leader;
    },
    subscribe(changed) {
      const unsubscribe = targets.subscribe(changed);
      changed();
      return unsubscribe;
    },
  };
}
