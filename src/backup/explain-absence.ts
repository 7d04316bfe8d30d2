import type { Instance } from '../api/generated/instance.ts';
import type { Subject } from './backup-index.ts';

/**
 * Why a backup lacks an instance that has gone while it ran; undefined when that was deleted, and so is not missed. A rename
 * leaves a new object with the same disk, and after two of them nothing names the first: any new heir may be the one.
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
