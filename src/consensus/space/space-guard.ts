import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { StoredEntry, Transaction } from '../store/store.ts';
import { evaluateDiskSpaceAdmission, type DiskSpaceAdmission } from './admission.ts';
import type { DiskGauge } from './disk-gauge.ts';
import { describeFreeSpace, isWorse, type DiskLevel } from './disk-level.ts';
import { findDisallowedWrite, type LowSpaceWritablePrefixes } from './space-rules.ts';

export interface SpaceGuardOptions {
  readonly self: { readonly name: string };
  readonly gauge: Pick<DiskGauge, 'report' | 'subscribe'>;
  readonly prefixes: LowSpaceWritablePrefixes;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the monotonic time at which this member became the leader, or undefined if it does not lead. */
  readonly leadingSinceMs: () => number | undefined;
  /** Sends the level to the followers, because one of them leads next. */
  readonly announce: (level: DiskLevel) => void;
  /** Returns the followers' levels, while this member leads. */
  readonly levels: () => ReadonlyMap<string, DiskLevel>;
  readonly listVoters: (signal: AbortSignal) => Promise<readonly string[]>;
  readonly canTakeOver: (member: string) => boolean;
  readonly handOver: (to: string, signal: AbortSignal) => Promise<void>;
}

const roomy: DiskSpaceAdmission = { level: 'ok', short: [], successors: [] };
// Polls, because this guard is not notified when the voters change.
const lookMs = 2_000;
const lookLimitMs = 2_000;
const handOverLimitMs = 5_000;
const handOverPauseMs = 5_000;
// How long a new leader uses its predecessor's disk level. By then the other voters have reported theirs.
const inheritedMs = 2_000;

/** Runs on the leader, and rejects writes for which the voters' disks have no space. */
export class SpaceGuard {
  readonly #options: SpaceGuardOptions;
  readonly #closing = new AbortController();
  readonly #unsubscribe: () => void;
  #admission = roomy;
  #cancelLook: (() => void) | undefined;
  #looking: Promise<void> | undefined;
  #handedOverMs = -Infinity;
  #inherited: DiskLevel = 'ok';

  constructor(options: SpaceGuardOptions) {
    this.#options = options;
    this.#unsubscribe = options.gauge.subscribe(() => this.look());
  }

  get level(): DiskLevel {
    // This member's own level applies at once, because evaluating the other voters may have to wait for the database.
    const own = this.#options.gauge.report.level;
    const { level } = this.#admission;
    if (own === 'full') return own;
    return this.#isInheriting() && isWorse(this.#inherited, level) ? this.#inherited : level;
  }

  /** Records the level that the current leader announces, for use if this member leads next. */
  inherit(level: DiskLevel): void {
    this.#inherited = level;
  }

  /** Returns the error with which the transaction is rejected, or undefined if it is accepted. */
  findRefusal(
    transaction: Transaction,
    read: (key: string) => StoredEntry | undefined,
  ): ConsensusError | undefined {
    const { level } = this;
    if (level === 'ok') return undefined;
    const oversized = findDisallowedWrite(transaction, level, read, this.#options.prefixes);
    return oversized && new ConsensusError('NoSpace', `writing ${oversized.key}: ${this.#describe()}`);
  }

  /** Re-evaluates the level. Call it when a disk level or the set of members changes. */
  look(): void {
    this.#cancelLook?.();
    this.#cancelLook = undefined;
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined;
      const { clock } = this.#options;
      const isOver = this.#closing.signal.aborted || !this.#isLeading();
      // Space may have been freed during the evaluation, whose result then still rejects writes.
      const isWorthIt = this.#isAnyShort() || this.#isInheriting() || this.#admission.level !== 'ok';
      if (!isOver && isWorthIt) this.#cancelLook = clock.after(lookMs, () => this.look());
    });
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    this.#closing.abort(new ConsensusError('Closed', 'checking the disks while shutting down'));
    this.#cancelLook?.();
    await this.#looking;
  }

  #isLeading(): boolean {
    return this.#options.leadingSinceMs() !== undefined;
  }

  /** A new leader has no reports from the other voters yet, so it uses its predecessor's level. */
  #isInheriting(): boolean {
    const { clock, leadingSinceMs } = this.#options;
    return this.#inherited !== 'ok' && clock.monotonicMs() - (leadingSinceMs() ?? -Infinity) < inheritedMs;
  }

  #isAnyShort(): boolean {
    const { gauge, levels } = this.#options;
    return gauge.report.level !== 'ok' || [...levels().values()].some((level) => level !== 'ok');
  }

  async #look(): Promise<void> {
    const { logger, announce } = this.#options;
    const before = this.#admission.level;
    if (!this.#isLeading() || !this.#isAnyShort()) this.#admission = roomy;
    else this.#admission = await this.#evaluate();
    const { level, short, successors } = this.#admission;
    if (this.#isLeading() && !this.#isInheriting()) announce(level);
    if (level !== before && level === 'ok') logger.info({}, 'writes of any size are accepted again');
    else if (level !== before) logger.warn({ level, short }, 'writes rejected: not enough free disk space');
    // The node of a member whose disk was recently full may not be running yet, so a transfer can fail.
    const successor = successors.find((name) => this.#options.canTakeOver(name));
    if (successor !== undefined) await this.#handOver(successor);
  }

  async #evaluate(): Promise<DiskSpaceAdmission> {
    const { self, gauge, levels, listVoters, clock, logger } = this.#options;
    const own = { name: self.name, level: gauge.report.level };
    using deadline = createDeadline(clock, lookLimitMs, 'listing the voters', this.#closing.signal);
    try {
      const voters = await listVoters(deadline.signal);
      const known = levels();
      const others = voters.filter((name) => name !== self.name);
      return evaluateDiskSpaceAdmission(
        own,
        others.map((name) => ({ name, level: known.get(name) })),
      );
    } catch (error) {
      logger.debug({ cause: describeError(error) }, 'the voters could not be listed');
      return evaluateDiskSpaceAdmission(own, []);
    }
  }

  async #handOver(successor: string): Promise<void> {
    const { clock, logger, handOver, gauge } = this.#options;
    if (clock.monotonicMs() - this.#handedOverMs < handOverPauseMs) return;
    this.#handedOverMs = clock.monotonicMs();
    logger.warn(
      { successor, disk: describeFreeSpace(gauge.report) },
      "handing leadership over: this member's disk is nearly full",
    );
    using deadline = createDeadline(clock, handOverLimitMs, 'handing leadership over', this.#closing.signal);
    try {
      await handOver(successor, deadline.signal);
    } catch (error) {
      logger.warn({ successor, cause: describeError(error) }, 'leadership could not be handed over');
    }
  }

  #describe(): string {
    const { self, gauge } = this.#options;
    const { short } = this.#admission;
    const own = gauge.report.level === 'ok' ? '' : ` (${self.name}: ${describeFreeSpace(gauge.report)})`;
    const names = short.length === 0 ? self.name : short.join(', ');
    return `the disk of ${names} is nearly full${own}; deletions are still accepted, and free space`;
  }
}
