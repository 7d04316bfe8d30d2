import type { Registry } from 'prom-client';
import type { Store, StoreStatistics } from '../../consensus/store/store.ts';
import { addScrapeTimeMetric } from './read-metrics.ts';

type NumberName = {
  [K in keyof StoreStatistics]: StoreStatistics[K] extends number ? K : never;
}[keyof StoreStatistics];

/** Maps each metric name to its statistics field and help text. Fields in milliseconds are exposed in seconds. */
type Descriptions = Readonly<Record<string, readonly [field: NumberName, help: string]>>;

const gauges: Descriptions = {
  revision: ['revision', "The newest revision in this member's copy."],
  compacted_revision: ['compactedRevision', 'The oldest revision that can still be read.'],
  compaction_lag_seconds: ['compactionLagMs', 'Compaction backlog; normally 0.'],
  keys: ['keys', 'Objects and internal keys.'],
  history_revisions: ['historyLength', 'Revisions retained for watches.'],
  history_bytes: ['historyBytes', 'Bytes of values retained only as history.'],
  watchers: ['watchers', 'Store watches on this member.'],
  queue_transactions: ['queueLength', 'Transactions waiting for the next batch.'],
  disk_free_bytes: ['diskFreeBytes', "Disk space still available to this member's database."],
  disk_needed_bytes: [
    'diskNeededBytes',
    'Free space below which this member rejects writes that grow the database.',
  ],
  disk_reserve_bytes: ['diskReserveBytes', 'Space reserved for deletions on a full disk.'],
  queue_bytes: ['queueBytes', 'Bytes waiting for the next batch.'],
};
const counters: Descriptions = {
  commits_total: ['commits', 'Transactions committed by this member as leader.'],
  conflicts_total: ['conflicts', 'Transactions whose precondition failed.'],
  repeats_total: ['repeats', 'Retried transactions answered with their original result.'],
  overloads_total: ['overloads', 'Transactions refused because a queue was full.'],
  space_refusals_total: ['spaceRefusals', 'Transactions refused because disks were nearly full.'],
  batches_total: ['batches', 'Raft entries written by this member as leader.'],
  write_seconds_total: ['writeMs', 'Time spent on writing batches.'],
  leased_reads_total: ['leasedReads', 'Linearizable reads served under the leader lease.'],
  proven_reads_total: ['provenReads', 'Linearizable reads that needed a Raft round trip.'],
  failovers_total: ['failovers', 'Leader changes seen by this member.'],
};

/** The store keeps its own counters, which are read at each scrape. */
export function addStoreMetrics(registers: Registry[], store: Store): void {
  const add = (name: string, help: string, read: () => number): void =>
    addScrapeTimeMetric(registers, `muster_store_${name}`, help, read);
  for (const [name, [field, help]] of Object.entries({ ...gauges, ...counters }))
    add(name, help, () => store.readStatistics()[field] * (field.endsWith('Ms') ? 0.001 : 1));
  add('leading', 'Whether this member is the leader.', () => Number(store.readStatistics().isLeading));
  add('has_leader', 'Whether this member knows of a leader.', () =>
    Number(store.leadership.leader !== undefined),
  );
}
