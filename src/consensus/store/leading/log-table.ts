import type { DatabaseConnection, ExecResult, SqlValue } from '../../engine/database.ts';
import { type Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { ConsensusError } from '../../consensus-error.ts';
import type { TermLog } from './sequencer.ts';
import type { CommittedRevision } from '../state/store-state.ts';

/** A row without its value: enough to tell whether it is still needed. */
export interface LoggedKey {
  readonly position: number;
  readonly key: string;
  readonly isDeletion: boolean;
}

/** Positions of the first and the last row, both inclusive. */
export type RowRange = readonly [first: number, last: number];

// The positions per revision. Must exceed `operationLimit`, the maximum number of operations in one.
const stride = 128;
// The timeout of a statement. Without a quorum dqlite fails a statement well before this, when the leader steps down.
const statementLimitMs = 5_000;
// The timeout if no other member could take over. A short one would only make an overloaded host reload its log.
const irreplaceableLimitMs = 60_000;
// The timeout is short, because the release only saves the next term about 100 ms.
const releaseLimitMs = 300;

export function firstPosition(revision: number): number {
  return revision * stride;
}

export function revisionOf(position: number): number {
  return Math.floor(position / stride);
}

/** Writes the log for one term. Every statement is conditional on the term, so a later term fences this one. */
export class LogTable implements TermLog {
  readonly term: number;
  readonly #database: DatabaseConnection;
  readonly #clock: Clock;
  readonly #isIrreplaceable: () => boolean;

  constructor(options: {
    readonly term: number;
    readonly database: DatabaseConnection;
    readonly clock: Clock;
    readonly isIrreplaceable?: () => boolean;
  }) {
    this.#isIrreplaceable = options.isIrreplaceable ?? (() => false);
    this.term = options.term;
    this.#database = options.database;
    this.#clock = options.clock;
  }

  async append(batch: readonly CommittedRevision[]): Promise<void> {
    const rows: string[] = [];
    const params: SqlValue[] = [];
    for (const { revision, transactionId, operations } of batch) {
      for (const [index, operation] of operations.entries()) {
        const isPut = operation.kind === 'put';
        const id = index === 0 ? `'${transactionId}'` : 'NULL';
        // Numbers and our own ids are inlined, because a statement takes only 255 parameters.
        rows.push(`(${firstPosition(revision) + index}, ?, ${isPut ? 1 : 0}, ?, ${id})`);
        params.push(operation.key, isPut ? operation.value : null);
      }
    }
    const sql = `INSERT INTO log (position, key, operation, value, transaction_id)
      SELECT * FROM (VALUES ${rows.join(', ')}) WHERE ${this.#ifTerm}`;
    const { rowsAffected } = await this.#exec(sql, params, 'writing a batch');
    if (rowsAffected !== rows.length) throw this.#fenced();
  }

  async prove(): Promise<void> {
    const sql = `UPDATE meta SET value = value + 1 WHERE name = 'proof' AND ${this.#ifTerm}`;
    const { rowsAffected } = await this.#exec(sql, [], 'proving leadership');
    if (rowsAffected !== 1) throw this.#fenced();
  }

  /** Records that this term serves no more reads, so that the next one need not wait for its lease. */
  async release(limitMs = releaseLimitMs): Promise<void> {
    const sql = `UPDATE meta SET value = ${this.term} WHERE name = 'released' AND ${this.#ifTerm}`;
    await this.#exec(sql, [], 'ending a term', limitMs);
  }

  /** Records the compaction floor, below which nothing can be read. Superseded rows stay until they are swept. */
  async moveFloor(floor: number): Promise<void> {
    const sql = `UPDATE meta SET value = ${floor} WHERE name = 'compacted' AND ${this.#ifTerm}`;
    const { rowsAffected } = await this.#exec(sql, [], 'compacting');
    if (rowsAffected !== 1) throw this.#fenced();
  }

  /** Returns up to `limit` rows in order, from position `from` through `lastRevision`. */
  async look(from: number, lastRevision: number, limit: number): Promise<readonly LoggedKey[]> {
    using deadline = createDeadline(this.#clock, this.#limitMs, 'looking for superseded rows');
    const sql = `SELECT position, key, operation FROM log
      WHERE position >= ? AND position < ? ORDER BY position LIMIT ${limit}`;
    const { rows } = await this.#database.query(
      sql,
      [from, firstPosition(lastRevision + 1)],
      deadline.signal,
    );
    return rows.map(([position, key, operation]) => ({
      position: Number(position),
      key: String(key),
      isDeletion: operation === 0,
    }));
  }

  /**
   * Deletes the runs in one transaction, round trip and Raft entry. Each run must contain a row, because the last run's row
   * count shows whether the term is still valid.
   */
  async remove(runs: readonly RowRange[]): Promise<void> {
    const removals = runs.map(
      ([first, last]) => `DELETE FROM log WHERE position BETWEEN ${first} AND ${last} AND ${this.#ifTerm}`,
    );
    const sql = removals.length === 1 ? removals.join() : `BEGIN IMMEDIATE; ${removals.join('; ')}; COMMIT`;
    const { rowsAffected } = await this.#exec(sql, [], 'removing superseded rows');
    if (rowsAffected === 0) throw this.#fenced();
  }

  get #limitMs(): number {
    return this.#isIrreplaceable() ? irreplaceableLimitMs : statementLimitMs;
  }

  get #ifTerm(): string {
    return `(SELECT value FROM meta WHERE name = 'term') = ${this.term}`;
  }

  #fenced(): ConsensusError {
    return new ConsensusError('Fenced', `writing in term ${this.term}, which another member ended`);
  }

  async #exec(
    sql: string,
    params: readonly SqlValue[],
    doing: string,
    limitMs = this.#limitMs,
  ): Promise<ExecResult> {
    using deadline = createDeadline(this.#clock, limitMs, doing);
    return await this.#database.exec(sql, params, deadline.signal);
  }
}
