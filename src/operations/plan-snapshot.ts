import { findCondition, isTrue } from '../api/conditions.ts';
import type { Operation } from '../api/generated/operation.ts';
import { nameSnapshot } from '../api/storage/snapshot-names.ts';
import { nameSource, nameVolumeSnapshot } from '../api/storage/snapshot-source.ts';
import { fail, type Facts, type Step } from './step.ts';

/** The snapshot that the operation reads. A temporary one is named after the operation, so a new leader finds it again. */
export function nameSnapshotFor({
  metadata: { uid = '' },
  spec: { action, of, snapshot, to },
}: Operation): string | undefined {
  if (snapshot !== undefined || to === undefined) return snapshot;
  const own = `${action.toLowerCase()}-${uid.slice(0, 8)}`;
  return of.kind === 'Instance'
    ? nameSnapshot({ instance: of.name, snapshot: own })
    : nameVolumeSnapshot(of.name, own);
}

/** Returns undefined once the snapshot can be used. */
export function planSnapshotWait({ operation: { spec }, snapshot }: Facts): Step | undefined {
  if (snapshot?.spec.of.kind !== spec.of.kind || snapshot.spec.of.name !== spec.of.name)
    return fail('SnapshotNotFound', `${nameSource(spec.of)} has no snapshot "${spec.snapshot ?? ''}"`);
  if (isTrue(snapshot.status, 'Ready')) return undefined;
  const ready = findCondition(snapshot.status, 'Ready');
  const message = `snapshot ${snapshot.metadata.name}: ${ready?.message ?? 'its member has not taken it yet'}`;
  if (ready?.reason === 'MemberOffline') return { kind: 'wait', reason: 'MemberOffline', message };
  return isTrue(snapshot.status, 'Stalled') ? fail('Stalled', message) : { kind: 'wait', message };
}
