/**
 * The last resort of a wait for work that grows with the data. The member that does the work fails it much sooner if it
 * stops making progress: see `stallTimeoutMs`.
 */
export const longestDiskWorkMs = 7 * 24 * 3_600_000;

/** How long the stream of a disk may carry no data. Its sender may be walking many files, or holes, meanwhile. */
export const streamStallMs = 3_600_000;
