/** The upper bounds of the batch size histogram. The last one is the maximum batch size. */
export const batchSizeBounds = [1, 2, 4, 8, 16, 32, 64, 120] as const;

export interface CounterValues {
  /** Transactions that this member's sequencer committed. */
  readonly commits: number;
  /** Transactions whose preconditions failed. */
  readonly conflicts: number;
  /** Repeated transactions that got their first outcome. */
  readonly repeats: number;
  /** Transactions refused because a queue was full. */
  readonly overloads: number;
  /** Transactions refused because disks were nearly full. */
  readonly spaceRefusals: number;
  readonly batches: number;
  /** A histogram of batch sizes, by upper bound. The buckets are not cumulative. */
  readonly batchSizes: ReadonlyMap<number, number>;
  /** The time from sending each batch to its response, summed. */
  readonly writeMs: number;
  /** Reads served under the lease, and those that needed a Raft round. */
  readonly leasedReads: number;
  readonly provenReads: number;
  /** Changes of the leader that this member saw since it started. */
  readonly failovers: number;
}

/** This process's counters since it started, across all terms. */
export class StoreCounters {
  commits = 0;
  conflicts = 0;
  repeats = 0;
  overloads = 0;
  spaceRefusals = 0;
  batches = 0;
  writeMs = 0;
  leasedReads = 0;
  provenReads = 0;
  #failovers = 0;
  #lastLeader: string | undefined;
  readonly #batchSizes = new Map<number, number>(batchSizeBounds.map((bound) => [bound, 0]));

  countBatch(transactions: number, writeMs: number): void {
    const bound = batchSizeBounds.find((limit) => transactions <= limit) ?? transactions;
    this.#batchSizes.set(bound, (this.#batchSizes.get(bound) ?? 0) + 1);
    this.batches += 1;
    this.writeMs += writeMs;
  }

  /** Call with the current leader whenever it may have changed. */
  noteLeader(leader: string | undefined): void {
    if (leader === undefined || leader === this.#lastLeader) return;
    if (this.#lastLeader !== undefined) this.#failovers += 1;
    this.#lastLeader = leader;
  }

  read(): CounterValues {
    const { commits, conflicts, repeats, overloads, spaceRefusals } = this;
    const { batches, writeMs, leasedReads, provenReads } = this;
    return {
      commits,
      conflicts,
      repeats,
      overloads,
      spaceRefusals,
      batches,
      writeMs,
      leasedReads,
      provenReads,
      batchSizes: new Map(this.#batchSizes),
      failovers: this.#failovers,
    };
  }
}
