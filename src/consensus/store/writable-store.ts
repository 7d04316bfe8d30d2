import type { CommitResult, Store, Transaction } from './store.ts';

/** Only the API server uses this, so that every write passes its checks. `.dependency-cruiser.js` lists the exceptions. */
export interface WritableStore extends Store {
  /**
   * Commits all operations at one new revision, or none. A failed precondition returns `conflict` and does not affect
   * the rest of the batch. Resolves once the local cache has the revision, unless the member is partitioned right
   * after the leader's response. Rejects with a `ConsensusError`, which is `Unknown` if the outcome could not be
   * determined. A transaction writes at most `operationLimit` distinct keys; split larger changes into steps that are
   * safe to interrupt.
   */
  commit(transaction: Transaction, signal: AbortSignal): Promise<CommitResult>;
}
