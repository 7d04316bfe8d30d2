import { namespaces } from '../../api/builtin.ts';
import type { BackupRestoreStatusRestored } from '../../api/generated/backup-restore.ts';
import { instances, operations, snapshots, storageVolumes } from '../../api/generated/resources.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { poll, read } from '../../export/client.ts';
import { isClaimedBy, listClaimed, releaseClaims } from './claim-instances.ts';
import { restoredKinds } from './kinds.ts';
import { revertDisk } from './overwrite-disks.ts';
import { isCreatedBy, patch, remove, type Job, listPresent } from './restore-job.ts';

const deletionMs = 60_000;

/**
 * Reverts what a restore has overwritten, and deletes what it has created. It needs only the status and the marks on the
 * objects, so another member can do it. If it fails, the Snapshots of the former disks stay.
 */
export async function undoRestore(job: Job, entries: readonly BackupRestoreStatusRestored[]): Promise<void> {
  const { own } = job;
  await deleteMarked(job, operations);
  try {
    for (const entry of entries) await revertDisk(job, entry);
  } catch (error) {
    // The claims end when the restore is deleted, and the user may still want to repair the disks then.
    for (const instance of await listClaimed(job))
      if (instance.status?.claim?.keepsStopped === true)
        await patch(own, instances, instance, buildRunPatch(instance, false));
    throw error;
  }
  await deleteMarked(job, snapshots);
  for (const instance of await listPresent(job, instances))
    if (isCreatedBy(job, instance) && instance.metadata.deletionTimestamp === undefined)
      await patch(own, instances, instance, { spec: { security: { protectedFromDeletion: false } } });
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
async function isUnused(job: Job): Promise<boolean> {
  return [...(await listPresent(job, instances)), ...(await listPresent(job, storageVolumes))].length === 0;
}

/** Deletes the objects that the restore created and waits until they are gone, because the next attempt needs their names. */
async function deleteMarked(job: Job, resource: Resource<KubernetesObject>): Promise<void> {
  const listMarked = async () => (await listPresent(job, resource)).filter((one) => isCreatedBy(job, one));
  const marked = await listMarked();
  for (const object of marked) await remove(job.own, resource, object);
  if (marked.length > 0) await poll(job.own, deletionMs, async () => (await listMarked()).length === 0);
}
