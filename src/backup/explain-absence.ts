import type { Instance } from '../api/generated/instance.ts';
import type { Subject } from './backup-index.ts';

/**
 * Returns why a backup lacks an instance that disappeared during the run, or undefined if it was deleted and so is not
 * missing. A rename creates a new object with the same disk, and after two renames nothing refers to the first name, so
 * any newly renamed instance may be the missing one.
 */
export function explainAbsence(
  { namespace }: Subject,
  instances: readonly Instance[],
  atStart: readonly Subject[],
): string | undefined {
  const known = new Set(atStart.map(({ uid }) => uid));
  const heir = instances.find(
    ({ metadata, status }) =>
      metadata.namespace === namespace && status?.renamedFrom !== undefined && !known.has(metadata.uid ?? ''),
  );
  return (
    heir &&
    `it may have been renamed to ${heir.metadata.name} during the backup; the next backup will include it`
  );
}
