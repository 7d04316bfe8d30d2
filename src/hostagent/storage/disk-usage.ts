/** The space of a volume, or of one snapshot. */
export interface DiskUsage {
  readonly totalBytes: number;
  /** The part that it shares with no other. 0 if the backend does not know. */
  readonly ownBytes: number;
}

/** Returns the space of a volume with its snapshots. Shared data is counted once. */
export function sumUsage(parts: readonly DiskUsage[]): number {
  const sharedBytes = Math.max(0, ...parts.map(({ totalBytes, ownBytes }) => totalBytes - ownBytes));
  return parts.reduce((sum, { ownBytes }) => sum + ownBytes, sharedBytes);
}

export function exclusiveDiskUsage(bytes: number): DiskUsage {
  return { totalBytes: bytes, ownBytes: bytes };
}
