/** Of the root disk of a container, as its `state` has it. */
export interface DiskSpace {
  readonly usedBytes: number;
  /** What it can still write: less than the rest of its size where the pool is short of room. */
  readonly availableBytes: number;
  /** Its limit; without one, what it has and what the pool has left. */
  readonly sizeBytes: number;
}
