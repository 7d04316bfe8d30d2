import { ignoreReasons } from '../api/api-error.ts';
import { namespaces } from '../api/builtin.ts';
import { isRestoreItemFinished } from '../api/cluster/backup.ts';
import type {
  BackupRestoreStatusItem,
  BackupRestoreStatusRestored,
} from '../api/generated/backup-restore.ts';
import { instances, operations, snapshots, storageVolumes } from '../api/generated/resources.ts';
import { buildRunPatch } from '../api/instance/run-patch.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { isClaimedBy, stopClaimed, releaseClaims } from './apply/claim-instances.ts';
import { revertDisk } from './apply/overwrite-disks.ts';
import { describeItems, finishItem, removeUpload } from './apply/restore-into-existing-objects.ts';
import { poll, read } from './client.ts';
import { findResource, restoredKinds } from './kinds.ts';
import type { InstanceOrVolume } from './plan/restore-plan.ts';
import {
  isCreatedBy,
  listCreatedOrClaimedObjects,
  patch,
  remove,
  update,
  type RestoreJob,
} from './restore-job.ts';

const deletionMs = 60_000;

/**
 * Reverts what a restore has overwritten, and deletes what it has created. It needs only the status and the marks on the
 * objects, so another member can do it. If it fails, the Snapshots of the former disks stay.
 */
export async function undoRestore(
  job: RestoreJob,
  entries: readonly BackupRestoreStatusRestored[],
): Promise<void> {
  const { own } = job;
  await deleteMarked(job, operations);
  try {
    for (const entry of entries) await revertDisk(job, entry);
  } catch (error) {
    await stopClaimed(job);
    throw error;
  }
  await deleteMarked(job, snapshots);
  // Lift the deletion protection. `Forbidden` is ignored: the user of an import may not be allowed to patch, and the
  // instance may not be protected anyway.
  for (const instance of await listMarked(job, instances))
    if (instance.metadata.deletionTimestamp === undefined)
      await patch(own, instances, instance, { spec: { security: { protectedFromDeletion: false } } }).catch(
        ignoreReasons('Forbidden'),
      );
  for (const resource of restoredKinds.toReversed())
    if (resource.kind !== namespaces.kind || (await isUnused(job))) await deleteMarked(job, resource);
  for (const { kind, name, former } of entries) {
    const instance =
      kind === 'Instance' && former?.running === true ? await read(own, instances, name) : undefined;
    if (instance !== undefined && !isClaimedBy(job, instance))
      await patch(own, instances, instance, buildRunPatch(instance, true));
  }
  await releaseClaims(job);
}

/** Whether the namespace has no instances or volumes. A user may have begun to work in a namespace that the restore created. */
async function isUnused(job: RestoreJob): Promise<boolean> {
  return (
    [
      ...(await listCreatedOrClaimedObjects(job, instances)),
      ...(await listCreatedOrClaimedObjects(job, storageVolumes)),
    ].length === 0
  );
}

/** Deletes the objects that the restore created and waits until they are gone, because the next attempt needs their names. */
async function deleteMarked(job: RestoreJob, resource: Resource<KubernetesObject>): Promise<void> {
  const marked = await listMarked(job, resource);
  for (const object of marked) await remove(job.own, resource, object);
  if (marked.length > 0)
    await poll(job.own, deletionMs, async () => (await listMarked(job, resource)).length === 0);
}

async function listMarked<T extends KubernetesObject>(
  job: RestoreJob,
  resource: Resource<T>,
): Promise<readonly T[]> {
  return (await listCreatedOrClaimedObjects(job, resource)).filter((one) => isCreatedBy(job, one));
}

/**
 * Marks the unfinished disks of a refill (a restore into existing objects) as failed, and clears their `status.recovery`. The
 * results are stored first, because another attempt would mistake a cleared `status.recovery` for a restored disk.
 */
export async function undoRefill(
  job: RestoreJob,
  before: readonly BackupRestoreStatusItem[],
  message: string,
): Promise<void> {
  const entries = before.map((entry) =>
    isRestoreItemFinished(entry) ? entry : finishItem(entry, 'Failed', message),
  );
  await job.report(`undoing its changes: ${message}`, describeItems(job, entries));
  for (const [index, item] of (job.restore.spec.items ?? []).entries()) {
    if (entries[index]?.state !== 'Failed') continue;
    await removeUpload(job, index);
    const own = { ...job.own, namespace: item.namespace };
    const disk = await read(own, findResource<InstanceOrVolume>(item), item.name);
    // An Image has no `status.recovery`.
    if (disk !== undefined)
      await update(own, disk, ({ status }) =>
        status?.recovery?.backup === job.restore.spec.backup ? { status: { recovery: null } } : undefined,
      );
  }
}
