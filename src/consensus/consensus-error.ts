export type ConsensusErrorCode =
  /** This member is not the leader, and could not reach the leader. */
  | 'NotLeader'
  /** The voters have no quorum. */
  | 'NoQuorum'
  /** The requested revision has been compacted. */
  | 'Compacted'
  /** The deadline passed before the request was sent to the database: nothing was written. */
  | 'Timeout'
  /** The request was sent, but the response was lost. It may or may not have been written. */
  | 'Unknown'
  /** The caller's term is over: another member leads now. */
  | 'Fenced'
  /** Another Raft configuration change is in progress. Nothing was changed. */
  | 'Busy'
  /** A queue is full. */
  | 'Overloaded'
  /** Too many voters have nearly full disks to accept a write other than a deletion. Nothing was written. */
  | 'NoSpace'
  /** The store is shutting down. */
  | 'Closed';

/** The store cannot serve the request. A failed compare-and-set is not an error, but a `conflict` result. */
export class ConsensusError extends Error {
  override readonly name = 'ConsensusError';
  readonly code: ConsensusErrorCode;

  constructor(code: ConsensusErrorCode, doing: string, options?: ErrorOptions) {
    super(`[${code}] ${doing}`, options);
    this.code = code;
  }
}

export function isConsensusError(error: unknown, code?: ConsensusErrorCode): error is ConsensusError {
  return error instanceof ConsensusError && (code === undefined || error.code === code);
}
