import { nameCapture } from '../../api/capture/build-capture.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { snapshotsTakenCondition } from '../../api/healing/missing-protection.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { compareText } from '../../base/compare-text.ts';
import type { ScheduledSnapshotSource } from './due.ts';

/** What the API has answered to the scheduled Snapshot that was due in this pass. */
export type ScheduleAttempt = 'Created' | 'NotDue' | { readonly refusal: string };

const refusedReason = 'SnapshotRefused';

/** Returns the condition `SnapshotsTaken`, which exists only while the last scheduled snapshot is missing. */
export function describeSchedule(
  source: ScheduledSnapshotSource,
  attempt: ScheduleAttempt,
  snapshots: readonly Snapshot[],
): ConditionText | undefined {
  if ((source.spec.snapshots?.schedule ?? '') === '' || attempt === 'Created') return undefined;
  if (attempt !== 'NotDue') {
    const message = `its last scheduled snapshot was refused: ${attempt.refusal}`;
    return { status: 'False', reason: refusedReason, message };
  }
  const prefix = nameCapture({ purpose: 'schedule', id: '' }, buildTargetReference(source));
  const newest = snapshots
    .filter(({ metadata, spec }) => spec.of.kind === source.kind && metadata.name.startsWith(prefix))
    .toSorted((a, b) => compareText(a.metadata.name, b.metadata.name))
    .at(-1);
  const before = findCondition(source.status, snapshotsTakenCondition);
  const hasNewer =
    Date.parse(newest?.metadata.creationTimestamp ?? '') > Date.parse(before?.lastTransitionTime ?? '');
  if (before?.reason === refusedReason && !hasNewer)
    return { status: 'False', reason: refusedReason, message: before.message };
  const { reason, message } = findCondition(newest?.status, 'Ready') ?? {};
  return reason === 'Failed'
    ? {
        status: 'False',
        reason: 'SnapshotFailed',
        message: `its last scheduled snapshot has failed: ${message ?? ''}`,
      }
    : undefined;
}
