import { restoreDisksMissingReason } from '../../api/cluster/backup.ts';
import { describeUnusableDisk, isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import { overSizeCondition } from '../../api/storage/disk-space.ts';
import type { InstanceOrVolume } from '../plan/restore-plan.ts';

/** What could be restored is in place and stays, but the result is no success. The message names only the requester's objects. */
export class IncompleteRestoreError extends Error {
  readonly reason: string;

  constructor(reason: string, problems: readonly string[]) {
    super(`${problems.join('; ')}; all else is restored`);
    this.reason = reason;
  }
}

/** The last step of every restore. `scope` must be read after the work, and `missing` is what the source lacks. */
export function requireUsableDisks(
  scope: readonly InstanceOrVolume[],
  missing: readonly string[] = [],
): void {
  const problems = [...missing, ...scope.flatMap((one) => describeUnusableDisk(one) ?? [])];
  if (problems.length === 0) return;
  const isMissing = missing.length > 0 || scope.some(isDiskMissing);
  throw new IncompleteRestoreError(isMissing ? restoreDisksMissingReason : overSizeCondition, problems);
}
