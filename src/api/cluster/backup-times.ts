import { findInconsistency } from '../capture/consistency.ts';
import type { Instance } from '../generated/instance.ts';
import type { RestorePoint } from '../generated/restore-point.ts';
import { identityOf } from '../identity.ts';
import { keyInNamespaceOf, keyOf } from '../resource.ts';
import { sortNewestFirst } from './restore-point.ts';

/** Returns the time of each instance's newest usable backup, by its key. Without `listed`, backups are matched by name. */
export function lastBackupTimeByInstance(
  points: readonly RestorePoint[],
  listed: readonly Instance[] | undefined,
): ReadonlyMap<string, string> {
  const keys = new Map(listed?.map((one) => [keyInNamespaceOf(one, identityOf(one.metadata)), keyOf(one)]));
  const times = new Map<string, string>();
  for (const point of sortNewestFirst(points).toReversed())
    for (const { capture, identity, kind, missing, name } of point.spec.items) {
      const key =
        identity === undefined || listed === undefined
          ? keyInNamespaceOf(point, name)
          : keys.get(keyInNamespaceOf(point, identity));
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
