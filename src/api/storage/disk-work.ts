/**
 * The last resort of a wait for work that grows with the data. The member that does the work fails it much sooner if it
 * stops making progress: see `stallTimeoutMs`.
 */
export const longestDiskWorkMs = 7 * 24 * 3_600_000;
