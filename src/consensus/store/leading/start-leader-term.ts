import { randomUUID } from 'node:crypto';

import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import type { DatabaseConnection } from '../../engine/database.ts';
import { ConsensusError } from '../../consensus-error.ts';
import { loadStateAndHistory, loadRevisions } from './load-log.ts';
import { revisionOf } from './log-table.ts';
import { assertSchema, ensureSchema, readMeta } from './log-schema.ts';
import type { CommittedRevision, StoreState } from '../state/store-state.ts';

export interface StartedLeaderTerm {
  readonly term: number;
  /** Monotonic time at which the Raft round that wrote the term was started. */
  readonly provenAtMs: number;
  /** The previous term ended cleanly, so its leader serves no more reads. */
  readonly isReleased: boolean;
  /** The compaction floor, which earlier terms can no longer move. */
  readonly floor: number;
}

const statementLimitMs = 5_000;
// A new leader waits this factor longer than the lease, which tolerates clock rates that differ by 25 %.
const leaseMargin = 1.25;
// The timeout for a cold start, which reads the whole log at about 100,000 rows a second.
const loadLimitMs = 120_000;
const applyAtOnce = 1_024;

/**
 * Starts a term on the member whose dqlite node leads. Writes the next term number, which fences all earlier sequencers,
 * waits for their read lease to expire, then loads all committed revisions. No earlier term can commit after that, so a
 * write that is missing from the state was never committed.
 */
export async function startLeaderTerm(
  database: DatabaseConnection,
  state: StoreState,
  { clock, leaseMs }: { readonly clock: Clock; readonly leaseMs: number },
): Promise<StartedLeaderTerm> {
  const taken = await writeTerm(database, clock);
  // ADR 7: any earlier lease began before this term was written. No new write may become visible until it expires.
  if (!taken.isReleased) await sleepUntil(clock, taken.provenAtMs + leaseMs * leaseMargin);
  using deadline = createDeadline(clock, loadLimitMs, 'loading the log');
  const { floor } = taken;
  const newest = await readNewestRevision(database, deadline.signal);
  const isGapless = state.compactedRevision <= floor && floor <= state.revision;
  if (!isGapless || newest < state.revision) {
    // This member lacks part of the retained history, which the leader must serve and compact, so reload everything.
    const seenMs = clock.monotonicMs();
    state.install(await loadStateAndHistory(database, { floor, seenMs, signal: deadline.signal }));
    return taken;
  }
  let loaded: CommittedRevision[] = [];
  for await (const revision of loadRevisions(database, state.revision, deadline.signal)) {
    loaded.push(revision);
    if (loaded.length < applyAtOnce) continue;
    applyNew(state, loaded);
    loaded = [];
  }
  applyNew(state, loaded);
  state.compact(floor);
  return taken;
}

/** The former leader's last pushes may arrive while the log is read. */
function applyNew(state: StoreState, loaded: readonly CommittedRevision[]): void {
  state.apply(loaded.filter(({ revision }) => revision > state.revision));
}

async function readNewestRevision(database: DatabaseConnection, signal: AbortSignal): Promise<number> {
  const { rows } = await database.query('SELECT max(position) FROM log', [], signal);
  return revisionOf(Number(rows[0]?.[0] ?? 0));
}

async function sleepUntil(clock: Clock, untilMs: number): Promise<void> {
  const leftMs = untilMs - clock.monotonicMs();
  if (leftMs > 0) await clock.sleep(leftMs);
}

async function writeTerm(database: DatabaseConnection, clock: Clock): Promise<StartedLeaderTerm> {
  using deadline = createDeadline(clock, statementLimitMs, 'starting a term');
  const { signal } = deadline;
  await ensureSchema(database, signal);
  assertSchema(await readMeta(database, signal));
  const owner = randomUUID();
  const provenAtMs = clock.monotonicMs();
  const sql = `UPDATE meta SET value = CASE name WHEN 'term' THEN value + 1 ELSE '${owner}' END
    WHERE name IN ('term', 'owner')`;
  await database.exec(sql, [], signal);
  const meta = await readMeta(database, signal);
  const term = Number(meta.get('term'));
  // Check the owner after the write, so that a term that another member wrote in between is not mistaken for ours.
  if (meta.get('owner') !== owner) {
    throw new ConsensusError('Fenced', `starting term ${term}, which another member owns`);
  }
  const isReleased = Number(meta.get('released')) === term - 1;
  return { term, provenAtMs, isReleased, floor: Number(meta.get('compacted')) };
}
