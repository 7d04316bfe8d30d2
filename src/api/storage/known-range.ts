/** A part of a backed-up file, of which the reader has a copy that may be outdated in places. */
export interface KnownRange {
  readonly startBytes: number;
  readonly lengthBytes: number;
  /** Yields that copy. It is not trusted: only what has the backup's hashes is used. */
  readonly open: (signal: AbortSignal) => AsyncIterable<Buffer>;
}
