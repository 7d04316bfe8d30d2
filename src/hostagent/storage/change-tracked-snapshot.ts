/** A snapshot whose pool can tell which data has changed. Its files stay accessible until it is disposed. */
export interface ChangeTrackedSnapshot extends AsyncDisposable {
  /** Stored with the IDs that the container sees. */
  readonly rootfs: string;
  /** The raw disk, if it has one. */
  readonly device?: string | undefined;
  /** The tar entries that precede the files. */
  readonly head?: Buffer | undefined;
  /** What the ranges of `listChanges` refer to. On btrfs there are none, because each file's extents say enough. */
  readonly tracking: 'btrfs' | 'device' | 'inode';
  /** Two snapshots can be compared only if this is equal. */
  readonly lineage: string;
  /** Throws if the baseline is gone. */
  listChanges(baseline: string | undefined): AsyncIterable<ChangedRange> | readonly ChangedRange[];
  /** Makes this snapshot a baseline that outlasts it, and removes the others of the same series. */
  keepBaseline(baseline: string): Promise<void>;
}

export interface ChangedRange {
  /** Absent for a range of the device. */
  readonly inode?: number | undefined;
  readonly offset: number;
  readonly lengthBytes: number;
  /** A pool that needs no baseline lists all ranges, each with a number that changes with its content. */
  readonly version?: number;
}

/** Both parts are hexadecimal. A series is the backups of one schedule. */
export function nameBaseline(series: string, run: string): string {
  return `muster-backup-${series}-${run}`;
}

export function listOtherBaselinesInSeries(names: readonly string[], baseline: string): readonly string[] {
  const prefix = baseline.slice(0, baseline.lastIndexOf('-') + 1);
  return names.filter((name) => name.startsWith(prefix) && name !== baseline);
}
