/** Returns the time of each instance's newest usable backup, by its key. Without `listed`, backups are matched by name. */
export function mapBackupTimes(
  points: readonly RestorePoint[],
  listed: readonly Instance[] | undefined,
): ReadonlyMap<string, string> {
  const keys = new Map(listed?.map((one) => [keyBeside(one, identityOf(one.metadata)), keyOf(one)]));
  const times = new Map<string, string>();
  for (const point of sortNewestFirst(points).toReversed())
    for (const { capture, identity, kind, missing, name } of point.spec.items) {
      const key =
        identity === undefined || listed === undefined
          ? keyBeside(point, name)
          : keys.get(keyBeside(point, identity));
      if (
        key !== undefined &&
        kind === 'Instance' &&
        missing !== true &&
        findInconsistency(capture) === undefined
      )
        times.set(key, point.spec.takenAt);
    }
  return times;
}
