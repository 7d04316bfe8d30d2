import { findCondition, type ConditionText } from '../../../api/conditions.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import type { StorageVolume, StorageVolumeRestore } from '../../../api/generated/storage-volume.ts';
import { readyCondition } from '../../../api/report-condition.ts';
import { formatKey, keyOf } from '../../../api/resource.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import type { Informer } from '../../../runtime/informer.ts';
import type { AgentTools } from '../../shared/agent-tools.ts';
import type { InstanceDisks } from '../../instance/disk/instance-disks.ts';
import type { InstanceDriver } from '../../instance/driver.ts';
import { parseInstanceHostName } from '../../shared/instance-names.ts';
import type { RecordStore } from '../../shared/record-store.ts';
import { locateSnapshot, isSnapshotGone } from '../../storage/locate-snapshot.ts';
import type { Trash } from '../../trash/trash.ts';
import { isVolumeLockedByMove, type HeldVolumeDeps } from '../../volume/is-volume-locked-by-move.ts';
import { isVolumeStillPlacedHere } from '../../move/take-over-volume.ts';
import type { VolumeRecord } from '../../storage/volume-record.ts';
import { listVolumeUsersClusterWide, listVolumeUsers } from '../../volume/volume-users.ts';
import { mustReportOperationStarted } from '../../../api/storage/disk-requests.ts';

export interface RestoreVolumeDeps extends HeldVolumeDeps, Pick<AgentTools, 'clusterApi' | 'events'> {
  /** The snapshots on this member. */
  readonly snapshots: Informer<Snapshot>;
  readonly disks: Pick<InstanceDisks, 'changeSnapshot' | 'gate'>;
  readonly instances: Pick<InstanceDriver, 'list' | 'observe'>;
  readonly records: RecordStore<VolumeRecord>;
  readonly trash: Pick<Trash, 'keepReplaced'>;
}

/**
 * Returns the value for `status.restored` when no restore is due. It prefers the spec to the host's record: after the database
 * is restored from a backup, the spec has an older request, and marking only the newer one as done would make the older one
 * run again and erase the volume.
 */
export function lastRestoreOf(
  { spec }: Pick<StorageVolume, 'spec'>,
  record: VolumeRecord | undefined,
): StorageVolumeRestore | undefined {
  return spec.restore ?? record?.restored;
}

export interface VolumeToRestore {
  readonly stored: StorageVolume;
  readonly id: string;
  readonly path: string;
  readonly record: VolumeRecord;
  readonly restore: StorageVolumeRestore;
  readonly wake: () => void;
}

/** Restores the volume from the snapshot once no running instance uses it. Returns the progress as a condition. */
export async function restoreVolume(
  deps: RestoreVolumeDeps,
  { stored, id, path, record, restore, wake }: VolumeToRestore,
  signal: AbortSignal,
): Promise<ConditionText> {
  const { namespace = 'default', name } = stored.metadata;
  const snapshot = deps.snapshots.get(formatKey({ namespace, name: restore.snapshot }));
  const place = snapshot && locateSnapshot(snapshot);
  if (place?.volume !== id || snapshot?.status?.takenAt === undefined || isSnapshotGone(snapshot)) {
    const message = `cannot restore snapshot ${restore.snapshot}: ${name} has no such snapshot`;
    return { status: 'False', reason: 'SnapshotNotFound', message, isStalled: true };
  }
  const doing = `restoring snapshot ${restore.snapshot}`;
  const users = await (stored.status?.scope === 'Cluster'
    ? listVolumeUsersClusterWide(deps, stored, signal)
    : listVolumeUsers(deps.instances, path, signal));
  if (users.length > 0) {
    const names = users.map((user) => parseInstanceHostName(user)?.name ?? user).join(', ');
    return { status: 'False', reason: 'InUse', message: `${doing}: waiting until ${names} is stopped` };
  }
  // Report the volume as not ready first, so that no new start uses it. `InstanceStartLock` blocks starts that are already planned.
  if (findCondition(stored.status, readyCondition)?.status !== 'False' || mustReportOperationStarted(stored))
    return { status: 'False', reason: 'Restoring', message: doing };
  if (!(await isVolumeStillPlacedHere(deps, stored, signal)) || isVolumeLockedByMove(deps, keyOf(stored)))
    return { status: 'False', reason: 'Restoring', message: `${doing}: waiting until it has moved` };
  const own = { pool: record.pool, volume: id, sizeBytes: record.sizeBytes };
  const keeping = deps.trash.keepReplaced(stored, own, 'Restored', restore.snapshot);
  const message = deps.disks.changeSnapshot(
    record.pool,
    { action: 'restoreSnapshot', ...place, keepAs: keeping.keepAs },
    {
      doing,
      sizeBytes: record.sizeBytes,
      wake,
      async around(work, until) {
        using closure = deps.disks.gate.close(path, doing);
        await raceWithAbort(closure.settled, until);
        // An instance started meanwhile, so skip the restore. The next reconcile reports that the volume is in use.
        if ((await listVolumeUsers(deps.instances, path, until)).length > 0) return;
        // Forget the recorded size limit, so that it is reapplied: a failed or withdrawn restore may have removed it.
        const forgetLimit = () => deps.records.put(id, { ...record, sizeBytes: undefined });
        await forgetLimit();
        await work().finally(forgetLimit);
        await keeping.record();
        // The volume now has the snapshot's limit.
        await deps.records.put(id, { ...record, sizeBytes: undefined, restored: restore });
        deps.events.record(stored, 'Normal', 'Restored', `was restored from snapshot ${restore.snapshot}`);
      },
    },
  );
  return { status: 'False', reason: 'Restoring', message };
}
