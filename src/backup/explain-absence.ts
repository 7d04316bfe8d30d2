import type { Instance } from '../api/generated/instance.ts';
import type { Subject } from './backup-index.ts';

/**
 * Returns why a backup lacks an instance that disappeared during the run, or undefined if it was simply deleted. A rename
 * replaces the object, and after two renames nothing records the first name. So any newly renamed instance in the namespace
 * may be the missing one.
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
