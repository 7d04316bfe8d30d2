import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { describeError } from '../../../base/describe-error.ts';
import { alignTimer } from '../../../base/align-timer.ts';
import type { Logger } from '../../../base/logger.ts';
import type { DatabaseClient, DatabaseConnection } from '../../engine/database.ts';
import { ConsensusError } from '../../consensus-error.ts';
import type { CommitTargetHolder } from '../commit-target.ts';
import type { CompactionLimits } from './compactor.ts';
import { LeadingTerm } from './leading-term.ts';
import type { FindRefusal } from './sequencer.ts';
import { StuckNodeDetector } from './stuck-node-detector.ts';
import type { StoreState } from '../state/store-state.ts';
import type { StoreCounters } from '../store-counters.ts';

export interface LeadershipManagerOptions {
  readonly self: { readonly id: string; readonly name: string };
  readonly database: DatabaseClient;
  readonly state: StoreState;
  readonly targets: CommitTargetHolder;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly leaseMs: number;
  readonly othersLeaseMs: number;
  readonly compaction: CompactionLimits;
  readonly counters: StoreCounters;
  readonly findRefusal: FindRefusal;
  /** Restarts this member's dqlite node. */
  readonly restartNode: () => void;
  readonly isDiskFull: () => boolean;
  /** Returns this member's database role according to the store. The node of a spare or stand-by knows no leader. */
  readonly readRole: () => string | undefined;
}

// Polling is a fallback. Nearly all changes show first as a failed write, or as a closed or silent connection.
const pollMs = { leading: 1_000, following: 5_000 };
// Poll faster for a while after a hint, because the hint often precedes the election.
const afterHint = { pollMs: 100, forMs: 1_500 };
// Poll fast while there is no leader, because the interval adds to the outage.
const leaderlessPollMs = 25;
// Poll more slowly after this long. Such an election is waiting for members to return, and fast polling cannot help.
const hurryMs = 5_000;
const idleLeaderlessPollMs = 250;
// The node answers from memory, so no answer within a second means that it is gone or stuck.
const pollLimitMs = 1_000;
// A leader that no other member could replace keeps its term while its dqlite node is merely slow, as on a starved host. It
// polls more than once, because after a pause of this process the timer fires before the answer is read.
const irreplaceablePoll = { limitMs: 20_000, attempts: 3 };
const votersForFailover = 3;
// An outdated voter count only affects how soon a hung node is noticed. Raft refuses a former leader's writes in any case.
const recountVotersMs = 10_000;
const stopLimitMs = 5_000;

/**
 * Watches whether this member's dqlite node is the leader, and runs the sequencer while it is. A lost term usually shows
 * first as a failed write; the poll then finds the new leader.
 */
export class LeadershipManager {
  readonly #options: LeadershipManagerOptions;
  readonly #closing = new AbortController();
  readonly #listeners = new Set<() => void>();
  #pollConnection: DatabaseConnection | undefined;
  #term: LeadingTerm | undefined;
  #databaseLeaderId: string | undefined;
  #role: string | undefined;
  #isHandingOver = false;
  #isIrreplaceable = false;
  #votersCountedMs = -Infinity;
  #wake: (() => void) | undefined;
  #isLookWanted = false;
  #hintedMs = -Infinity;
  #leaderlessSinceMs: number | undefined;
  #lookers: (() => void)[] = [];
  #running: Promise<void> | undefined;
  readonly #stuck: StuckNodeDetector;

  constructor(options: LeadershipManagerOptions) {
    this.#options = options;
    this.#stuck = new StuckNodeDetector(options.clock);
  }

  /** The running term; undefined while this member does not lead. */
  get term(): LeadingTerm | undefined {
    return this.#term;
  }

  /** The Raft id of the leader according to the local node. Used as a hint for which member to ask first. */
  get databaseLeaderId(): string | undefined {
    return this.#databaseLeaderId;
  }

  /** The role at the last poll. Undefined while the node knows a leader, which shows that it has a replica. */
  get role(): string | undefined {
    return this.#role;
  }

  start(): void {
    const unsubscribe = this.#options.targets.subscribe(() => {
      if (this.#options.targets.current === undefined) this.lookNow();
    });
    this.#running = this.#run().finally(unsubscribe);
  }

  /** Polls the database for the leader now, because there is a sign that it has changed. */
  lookNow(): void {
    this.#isLookWanted = true;
    this.#hintedMs = this.#options.clock.monotonicMs();
    this.#wake?.();
  }

  /** Resolves when a poll that started after this call has finished, including the start of a term if this member leads. */
  async look(): Promise<void> {
    if (this.#closing.signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<undefined>();
    this.#lookers.push(() => resolve(undefined));
    this.lookNow();
    await promise;
  }

  /** Calls back when the hint, the role or the term changed. */
  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => this.#listeners.delete(changed);
  }

  /** Ends the term cleanly and runs `transfer`. Starts no new term until the transfer has finished. */
  async handOver(successor: string, transfer: () => Promise<void>): Promise<void> {
    const term = this.#term;
    if (term === undefined) throw new ConsensusError('NotLeader', 'handing over leadership');
    this.#isHandingOver = true;
    term.feed.announceSuccessor(successor);
    try {
      const reason = new ConsensusError(
        'NotLeader',
        `this member has handed over the leadership of term ${term.term}`,
      );
      await this.#endTerm(reason, { release: true });
      await transfer();
    } finally {
      this.#isHandingOver = false;
      this.lookNow();
    }
  }

  async #connection(signal: AbortSignal): Promise<DatabaseConnection> {
    if (this.#pollConnection === undefined || this.#pollConnection.closed)
      this.#pollConnection = await this.#options.database.connect(signal);
    return this.#pollConnection;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#wake?.();
    await this.#running;
    await this.#endTerm(new ConsensusError('Closed', 'this member is shutting down, and stops leading'), {
      release: true,
    });
    this.#pollConnection?.close();
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      this.#isLookWanted = false;
      const lookers = this.#lookers.splice(0);
      let hasFailed = false;
      try {
        await this.#look();
      } catch (error) {
        hasFailed = true;
        logger.warn({ cause: describeError(error) }, 'taking over leadership failed; retrying');
      }
      this.#restartStuckNode(hasFailed);
      for (const done of lookers) done();
      await this.#pause(clock, signal);
    }
    for (const done of this.#lookers.splice(0)) done();
  }

  #restartStuckNode(hasFailed: boolean): void {
    const { targets, logger, restartNode } = this.#options;
    const isSpare = (): boolean => this.#role === 'spare';
    const isFollowing = targets.current?.isLocal === false;
    const isDiskFull = this.#options.isDiskFull();
    const leaderId = this.#databaseLeaderId;
    const why = this.#stuck.look({ leaderId, isFollowing, hasFailed, isDiskFull, isSpare });
    if (why === undefined) return;
    logger.warn({ why }, 'the database node is stuck; restarting it');
    restartNode();
  }

  async #pause(clock: Clock, signal: AbortSignal): Promise<void> {
    const isLeaderless = this.#options.targets.current === undefined;
    // Without a leader, polls are already frequent, and polling on every request would only spin.
    if (signal.aborted || (this.#isLookWanted && !isLeaderless)) return;
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const wake = (): void => {
      if (!isLeaderless || signal.aborted) resolve(undefined);
    };
    const waitMs = isLeaderless ? this.#leaderlessPollMs() : this.#usualPollMs();
    const cancel = clock.after(waitMs, () => resolve(undefined));
    if (!isLeaderless) this.#leaderlessSinceMs = undefined;
    this.#wake = wake;
    await promise;
    cancel();
    this.#wake = undefined;
  }

  #usualPollMs(): number {
    const { clock } = this.#options;
    if (this.#term !== undefined) return alignTimer(clock, pollMs.leading);
    if (clock.monotonicMs() - this.#hintedMs < afterHint.forMs && this.#role !== 'spare')
      return afterHint.pollMs;
    return alignTimer(clock, pollMs.following);
  }

  #leaderlessPollMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    this.#leaderlessSinceMs ??= nowMs;
    // A spare's node takes no part in an election, and most members of a large cluster are spares.
    const isUrgent = nowMs - this.#leaderlessSinceMs < hurryMs && this.#role !== 'spare';
    return isUrgent ? leaderlessPollMs : idleLeaderlessPollMs;
  }

  async #look(): Promise<void> {
    const leaderId = await this.#askDatabase();
    if (this.#closing.signal.aborted) return;
    const isLeader = leaderId === this.#options.self.id;
    if (isLeader && this.#term === undefined && !this.#isHandingOver) await this.#startTerm();
    else if (!isLeader && this.#term !== undefined) {
      const reason = new ConsensusError(
        'NotLeader',
        `this member is no longer the leader: term ${this.#term.term} has ended`,
      );
      await this.#endTerm(reason, { release: false });
    }
    const role = leaderId === undefined ? this.#options.readRole() : undefined;
    if (leaderId === this.#databaseLeaderId && role === this.#role) return;
    this.#role = role;
    this.#databaseLeaderId = leaderId;
    this.#announce();
  }

  async #askDatabase(): Promise<string | undefined> {
    const { clock, logger } = this.#options;
    const isPatient = this.#term !== undefined && this.#isIrreplaceable;
    const { limitMs, attempts } = isPatient ? irreplaceablePoll : { limitMs: pollLimitMs, attempts: 1 };
    for (let attempt = 1; ; attempt += 1) {
      using deadline = createDeadline(
        clock,
        limitMs,
        'asking the database for the leader',
        this.#closing.signal,
      );
      try {
        return await this.#readLeaderId(deadline.signal);
      } catch (error) {
        // The helper may be restarting; a member that cannot ask its node does not lead.
        logger.debug({ cause: describeError(error) }, 'the database does not answer');
        if (attempt === attempts || !deadline.signal.aborted) return undefined;
      }
    }
  }

  async #readLeaderId(signal: AbortSignal): Promise<string | undefined> {
    const { clock, self } = this.#options;
    const connection = await this.#connection(signal);
    const leaderId = (await connection.leader(signal))?.id;
    const isCountDue =
      this.#term === undefined || clock.monotonicMs() - this.#votersCountedMs >= recountVotersMs;
    if (leaderId === self.id && isCountDue) {
      const voters = (await connection.cluster(signal)).filter(({ role }) => role === 'voter');
      this.#isIrreplaceable = voters.length < votersForFailover;
      this.#votersCountedMs = clock.monotonicMs();
    }
    return leaderId;
  }

  /** Call after a change of roles. Until the voters are counted again, this member assumes that another could replace it. */
  recountVoters(): void {
    this.#isIrreplaceable = false;
    this.#votersCountedMs = -Infinity;
    this.lookNow();
  }

  async #startTerm(): Promise<void> {
    const { logger, targets } = this.#options;
    const term = await LeadingTerm.start({
      ...this.#options,
      isIrreplaceable: () => this.#isIrreplaceable,
      onLost: (cause) => this.#lost(cause),
    });
    // Shutdown began while the log was being loaded.
    if (this.#closing.signal.aborted) {
      await term.end(new ConsensusError('Closed', 'this member is shutting down, and stops leading'), {
        release: true,
      });
      return;
    }
    this.#term = term;
    targets.set(term);
    logger.info({ term: term.term, revision: term.settledRevision }, 'this member is the store leader');
    this.#announce();
  }

  async #endTerm(reason: ConsensusError, { release }: { readonly release: boolean }): Promise<void> {
    const term = this.#term;
    if (term === undefined) return;
    const { logger, targets, clock } = this.#options;
    this.#term = undefined;
    targets.clear(term);
    logger.info(
      { term: term.term, cause: describeError(reason) },
      'this member is no longer the store leader',
    );
    this.#announce();
    // Bound the wait. Writes in flight have their own timeout, and must not delay the next term.
    const ended = term.end(reason, { release });
    using deadline = createDeadline(clock, stopLimitMs, 'ending a term');
    await Promise.race([ended, aborted(deadline.signal)]);
  }

  #lost(cause: unknown): void {
    const term = this.#term;
    if (term === undefined) return;
    const reason = new ConsensusError(
      'NotLeader',
      `this member has lost the leadership of term ${term.term}`,
      { cause },
    );
    void this.#endTerm(reason, { release: false });
    this.lookNow();
  }

  #announce(): void {
    for (const changed of [...this.#listeners]) changed();
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
