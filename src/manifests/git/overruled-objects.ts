import { formatFieldPath } from '../../api/declared/field-path.ts';
import { gitManager } from '../../api/declared/declaring-managers.ts';
import { describeOverruled, findOwnWrite, readOverruled } from '../../api/declared/overruled.ts';
import { findSkipCause } from '../../api/declared/refusals.ts';
import type { GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { describeRef, refOf } from '../object-ref.ts';
import { applyPlannedObject, type ApplyDeps, type CachedApplyResult } from './apply-objects.ts';
import type { PlannedObject } from './plan-commit.ts';

type Overruled = NonNullable<GitRepositoryStatus['overruled']>[number];

const longestMessage = 600;

/** Marks the objects as due whose manifest may count again. A replica's arrival or a promotion wakes no watch of theirs. */
export async function recheckOverruled(
  deps: ApplyDeps,
  objects: readonly PlannedObject[],
  signal: AbortSignal,
): Promise<void> {
  const { findings } = deps;
  for (const planned of objects) {
    const known = findings.get(planned.key);
    if (known === undefined) continue;
    if (isOverruledByReplication(known)) findings.delete(planned.key);
    if (known.skipped === undefined) continue;
    const isSkipped = await applyPlannedObject(deps, planned, { isDryRun: true }, signal).then(
      () => false,
      (error: unknown) => findSkipCause(error) !== undefined,
    );
    if (!isSkipped) findings.set(planned.key, { ...known, isDue: true });
  }
}

function isOverruledByReplication({ live }: CachedApplyResult): boolean {
  return (
    live !== undefined &&
    readOverruled(live.metadata).some(({ cause }) => findOwnWrite(cause)?.while === 'standby')
  );
}

/** Returns what the commit declares and does not get, from the results of its applies. */
export function listOverruled(
  findings: ReadonlyMap<string, CachedApplyResult>,
  objects: readonly PlannedObject[],
): readonly Overruled[] {
  return objects.flatMap(({ key, object: sent }): readonly Overruled[] => {
    const { live, skipped } = findings.get(key) ?? {};
    const object = describeRef(refOf(sent));
    if (skipped !== undefined) return [{ object, cause: skipped.reason, message: skipped.message }];
    if (live === undefined) return [];
    return readOverruled(live.metadata)
      .filter(({ manager }) => manager === gitManager)
      .map((record) => ({
        object,
        field: sanitizeAndTruncateLine(formatFieldPath(record.path), longestMessage),
        cause: record.cause,
        message: sanitizeAndTruncateLine(describeOverruled(live, record), longestMessage),
      }));
  });
}
