import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { Logger } from '../../base/logger.ts';
import type { DatabaseClient, DatabaseConnection } from '../engine/database.ts';
import { startEngine } from '../engine/engine.ts';
import { LogTable, revisionOf } from '../store/leading/log-table.ts';
import { startLeaderTerm } from '../store/leading/start-leader-term.ts';
import { StoreState } from '../store/state/store-state.ts';
import type { StoredEntry, WriteOperation } from '../store/store.ts';
import { createTransactionIds } from '../store/transaction-ids.ts';

export interface OfflineOptions {
  readonly helperPath: string;
  /** The database directory, whose only voter is this ID. ID 1 creates a database in an empty directory. */
  readonly directory: string;
  readonly id: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface OfflineStore {
  readonly state: StoreState;
  /** Writes entries at their original revisions. */
  readonly load: (entries: readonly StoredEntry[]) => Promise<void>;
  /**
   * Writes the operations far above all earlier revisions and compacts all history, so that every client must list
   * again. Returns the last revision written.
   */
  readonly beginNewHistory: (operations: readonly WriteOperation[]) => Promise<number>;
}

const electionLimitMs = 30_000;
const lookAgainMs = 20;
const statementLimitMs = 60_000;
/** The gap is larger than the number of revisions that the lost part of any log can have had. */
const revisionGap = 1_000_000_000;
// A dqlite 1.11 statement takes 255 parameters, two per row, and a Raft entry should be smaller than a segment.
const rowsAtOnce = 100;
const bytesAtOnce = 1024 * 1024;
const removedAtOnce = 1_000;

/** Opens a stopped member's database, as its only voter, for the duration of `run`. */
export async function withOfflineStore<T>(
  options: OfflineOptions,
  run: (store: OfflineStore) => Promise<T>,
): Promise<T> {
  const { helperPath, directory, id, clock, logger } = options;
  const socketDir = await mkdtemp(join(tmpdir(), 'muster-offline-'));
  try {
    const socketPath = join(socketDir, 'engine.sock');
    const engine = await startEngine({
      helperPath,
      directory,
      id,
      socketPath,
      clock,
      logger,
      failureDomain: 0,
    });
    try {
      const database = await connectToLeader(engine.database, id, clock);
      const state = new StoreState(() => clock.monotonicMs());
      const { term } = await startLeaderTerm(database, state, { clock, leaseMs: 0 });
      return await run(createStore(state, database, new LogTable({ term, database, clock }), clock));
    } finally {
      await engine.close();
    }
  } finally {
    await rm(socketDir, { recursive: true, force: true });
  }
}

async function connectToLeader(
  client: DatabaseClient,
  id: string,
  clock: Clock,
): Promise<DatabaseConnection> {
  using deadline = createDeadline(clock, electionLimitMs, 'waiting for the database to elect its only voter');
  const database = await client.connect(deadline.signal);
  while ((await database.leader(deadline.signal))?.id !== id) await clock.sleep(lookAgainMs, deadline.signal);
  return database;
}

function createStore(
  state: StoreState,
  database: DatabaseConnection,
  log: LogTable,
  clock: Clock,
): OfflineStore {
  const transactionIds = createTransactionIds();
  return {
    state,
    async load(entries) {
      for (const batch of cutIntoBatches(entries)) {
        await log.append(batch.map((committed) => ({ ...committed, transactionId: transactionIds.next() })));
      }
    },
    async beginNewHistory(operations) {
      let revision = Math.max(state.revision, await readNewest(database, clock)) + revisionGap;
      // There are three operations per member, so they may need several batches. Nothing reads until all are written.
      for (let start = 0; start < operations.length; start += rowsAtOnce) {
        revision += 1;
        const rows = operations.slice(start, start + rowsAtOnce);
        await log.append([{ revision, transactionId: transactionIds.next(), operations: rows }]);
      }
      await log.moveFloor(revision);
      await removeSuperseded(database, clock);
      await log.release(statementLimitMs);
      return revision;
    },
  };
}

interface LoadedRevision {
  readonly revision: number;
  readonly operations: readonly WriteOperation[];
}

/** Keeps the keys of one revision in one batch, because their rows must be consecutive. */
function* cutIntoBatches(entries: readonly StoredEntry[]): Generator<LoadedRevision[]> {
  let batch: LoadedRevision[] = [];
  let rows = 0;
  let bytes = 0;
  for (const { revision, operations } of groupByRevision(entries)) {
    const size = operations.reduce(
      (sum, { key, ...rest }) => sum + key.length + ('value' in rest ? rest.value.length : 0),
      0,
    );
    if (batch.length > 0 && (rows + operations.length > rowsAtOnce || bytes + size > bytesAtOnce)) {
      yield batch;
      [batch, rows, bytes] = [[], 0, 0];
    }
    batch.push({ revision, operations });
    rows += operations.length;
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

function groupByRevision(entries: readonly StoredEntry[]): readonly LoadedRevision[] {
  const groups = Map.groupBy(
    entries.toSorted((a, b) => a.revision - b.revision),
    ({ revision }) => revision,
  );
  return [...groups].map(([revision, group]) => ({
    revision,
    operations: group.map(({ key, value }) => ({ kind: 'put', key, value })),
  }));
}

async function readNewest(database: DatabaseConnection, clock: Clock): Promise<number> {
  using deadline = createDeadline(clock, statementLimitMs, 'reading the newest revision');
  const { rows } = await database.query('SELECT max(position) FROM log', [], deadline.signal);
  return revisionOf(Number(rows[0]?.[0] ?? 0));
}

const superseded = 'position NOT IN (SELECT max(position) FROM log GROUP BY key)';

/**
 * Removes rows that no history refers to, which would otherwise stay forever. Deletion rows go last, or the rows that they
 * deleted would reappear.
 */
async function removeSuperseded(database: DatabaseConnection, clock: Clock): Promise<void> {
  for (const gone of [superseded, 'operation = 0']) {
    const sql = `DELETE FROM log WHERE position IN (SELECT position FROM log WHERE ${gone} LIMIT ${removedAtOnce})`;
    for (let removed = removedAtOnce; removed === removedAtOnce;) {
      using deadline = createDeadline(clock, statementLimitMs, 'removing superseded entries');
      removed = (await database.exec(sql, [], deadline.signal)).rowsAffected;
    }
  }
}
