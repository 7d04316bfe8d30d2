import type { CommittedRevision } from '../state/store-state.ts';
import type { CommitResult, StoredEntry, Transaction } from '../store.ts';

/** The pending changes of the batch under construction, on top of the committed state. */
export interface PendingBatch {
  revision: number;
  /** Revision of the last write of each key that the batch touches; 0 when deleted. */
  readonly touched: Map<string, number>;
}

export interface TransactionDecision {
  readonly result: CommitResult;
  /** The rows to write. Absent if nothing changes. */
  readonly write?: CommittedRevision;
  /** The transaction was committed before. */
  readonly isRepeat?: true;
}

export function startPendingBatch(revision: number): PendingBatch {
  return { revision, touched: new Map() };
}

/**
 * Decides a transaction against the state plus the earlier transactions of its batch, and records its effect in the batch's
 * pending changes. The result is valid only once the batch is committed.
 */
export function evaluateTransaction(
  transaction: Transaction,
  transactionId: string,
  draft: PendingBatch,
  read: (key: string) => StoredEntry | undefined,
): TransactionDecision {
  const revisionOf = (key: string): number => draft.touched.get(key) ?? read(key)?.revision ?? 0;
  for (const { key, revision } of transaction.conditions) {
    const held = revisionOf(key);
    if (held !== revision) return { result: { kind: 'conflict', key, revision: held } };
  }
  // Drop deletions of missing keys: they change nothing, and a revision without a change would have no row.
  const operations = transaction.operations.filter(
    ({ kind, key }) => kind === 'put' || revisionOf(key) !== 0,
  );
  if (operations.length === 0) return { result: { kind: 'committed', revision: draft.revision } };
  const revision = draft.revision + 1;
  draft.revision = revision;
  for (const { kind, key } of operations) draft.touched.set(key, kind === 'put' ? revision : 0);
  return { result: { kind: 'committed', revision }, write: { revision, transactionId, operations } };
}
