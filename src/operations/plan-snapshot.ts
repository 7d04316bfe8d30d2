import { type CaptureName, nameCapture } from '../api/capture/build-capture.ts';
import { evaluateCapture } from '../api/capture/evaluate-capture.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import { isKeptExpired } from '../api/declared/expired.ts';
import type { Operation } from '../api/generated/operation.ts';
import { describeSnapshotSource } from '../api/storage/snapshot-source.ts';
import { fail, type OperationFacts, type Step } from './step.ts';

/** The capture of a Copy or Publish is named after the operation, so that a new leader finds it again. */
export function nameTemporarySnapshotFor({ metadata: { uid = '' }, spec }: Operation): CaptureName {
  return { purpose: spec.action === 'Publish' ? 'publish' : 'copy', id: uid.slice(0, 8) };
}

/** The snapshot that the operation reads. */
export function nameSnapshotFor(operation: Operation): string | undefined {
  const { of, snapshot, to } = operation.spec;
  return snapshot ?? (to && nameCapture(nameTemporarySnapshotFor(operation), of));
}

/** Returns undefined once the snapshot can be used. */
export function planSnapshotWait({ operation: { spec }, snapshot }: OperationFacts): Step | undefined {
  if (snapshot?.spec.of.kind !== spec.of.kind || snapshot.spec.of.name !== spec.of.name)
    return fail(
      'SnapshotNotFound',
      `${describeSnapshotSource(spec.of)} has no snapshot "${spec.snapshot ?? ''}"`,
    );
  // A snapshot that the user has named is used as it is.
  const state = spec.snapshot === undefined ? evaluateCapture([snapshot]) : undefined;
  if (state?.kind === 'unsound') return fail('NotOneMoment', `its snapshot is not used: ${state.message}`);
  if (state?.kind === 'lost' && snapshot.status?.takenAt !== undefined)
    return snapshot.metadata.deletionTimestamp === undefined
      ? { kind: 'delete', object: snapshot }
      : { kind: 'wait', message: 'taking another snapshot' };
  if (isTrue(snapshot.status, 'Ready')) return undefined;
  const ready = findCondition(snapshot.status, 'Ready');
  const message = `snapshot ${snapshot.metadata.name}: ${ready?.message ?? 'its member has not taken it yet'}`;
  if (ready?.reason === 'MemberOffline') return { kind: 'wait', reason: 'MemberOffline', message };
  if (isKeptExpired(snapshot)) return fail('SnapshotNotFound', message);
  return isTrue(snapshot.status, 'Stalled') ? fail('Stalled', message) : { kind: 'wait', message };
}
