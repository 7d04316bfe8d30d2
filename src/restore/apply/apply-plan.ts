import { ignoreReasons } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { images } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { isSharing } from '../../api/sharing.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { read, dryRunCreate } from '../client.ts';
import { findResource } from '../kinds.ts';
import { comesWithNamespace } from '../plan/plan-restore.ts';
import type { RestorePlan } from '../plan/restore-plan.ts';
import { createWithRestoreMarker, patch, type RestoreJob, withRestoreMarker } from '../restore-job.ts';
import type { RestoreSource } from '../sources/source.ts';
import { createDisk } from './create-disks.ts';
import { evictTrashForSpace } from './evict-trash-for-space.ts';
import { finishPlan } from './finish-plan.ts';
import { forEachDisk } from './for-each-disk.ts';
import {
  dryRunRollbackSnapshot,
  nameRollbackSnapshot,
  overwriteDisks,
  replaceSpec,
} from './overwrite-disks.ts';
import { supplyImage } from './stage-disk.ts';
import { savePlan } from './saved-plan.ts';
import { isSwapped, prepareSwaps } from './swap-disks.ts';

const maxNotes = 100;

/** Dry-runs the disks' objects as the requester, so that the API checks permissions, quotas and restrictions. */
export async function dryRunPlan(job: RestoreJob, plan: RestorePlan): Promise<void> {
  // The dry run is skipped if the disks depend on objects that the restore has yet to create, because
  // the API would reject them.
  if (plan.first.length > 0) return;
  for (const { object, existing } of [...plan.volumes, ...plan.instances])
    if (existing === undefined)
      await dryRunCreate(job.user, findResource(object), withRestoreMarker(job, object));
  for (const planned of plan.instances) await replaceSpec(job, planned, true);
  for (const planned of [...plan.volumes, ...plan.instances])
    if (planned.existing !== undefined && !isSwapped(planned))
      await dryRunRollbackSnapshot(job, planned.existing);
}

/** Creates and overwrites the plan's objects. No instance starts before every disk is in place. Returns the success message. */
export async function applyPlan(job: RestoreJob, source: RestoreSource, plan: RestorePlan): Promise<string> {
  const disks = [...plan.volumes, ...plan.instances];
  const kept = disks
    .filter((one) => one.existing !== undefined && !isSwapped(one))
    .map(({ object }) => buildTargetReference(object))
    .map((of) => `the former disk of ${of.name} is kept as Snapshot ${nameRollbackSnapshot(job, of)}`);
  await job.report('creating objects', {
    notes: [...kept, ...plan.notes].slice(0, maxNotes),
  });
  await evictTrashForSpace(job, plan.drops ?? []);
  for (const object of plan.first) await createDependency(job, object);
  for (const { object, item } of plan.images) {
    await job.report(`restoring image ${object.metadata.name}`);
    await supplyImage(job, object, (image) => source.fill(image, item));
  }
  let done = 0;
  // A member looks for the disk of an instance only once it has the instance's volumes.
  for (const ofKind of [plan.volumes, plan.instances]) {
    const fresh = ofKind.filter(({ existing }) => existing === undefined);
    await forEachDisk(job, source, fresh, async (planned) => {
      await job.report(`restoring ${describeSnapshotSource(buildTargetReference(planned.object))}`, {
        progress: `${done}/${disks.length}`,
      });
      await createDisk(job, source, planned);
      done += 1;
    });
  }
  await overwriteDisks(job, source, plan);
  const swaps = await prepareSwaps(job, plan);
  for (const planned of plan.instances) if (!isSwapped(planned)) await replaceSpec(job, planned, false);
  for (const object of plan.last) await createDependency(job, object);
  for (const { object, specAfterwards } of plan.images)
    await patch(job.user, images, object, { spec: specAfterwards });
  await savePlan(job, plan);
  // From here on, neither a failure nor a cancellation is undone, because an undo would destroy what the instances
  // write.
  await job.report(swaps ? 'swapping the disks' : 'starting', {
    progress: `${disks.length}/${disks.length}`,
    committed: true,
    ...(swaps && { restored: swaps }),
  });
  return finishPlan(job, plan, swaps ?? []);
}

async function createDependency(job: RestoreJob, object: KubernetesObject): Promise<void> {
  const resource = findResource(object);
  const created = await createWithRestoreMarker(job, resource, object).catch(ignoreReasons('AlreadyExists'));
  if (created !== undefined || !comesWithNamespace(object)) return;
  // In a namespace that shares profiles, the default profile is a copy, which only the sharing controller writes.
  if (isSharing(await read(job.own, namespaces, object.metadata.namespace ?? ''), 'profiles')) return;
  const specOf = (one: KubernetesObject | undefined): unknown => (one && 'spec' in one ? one.spec : {});
  const spec = mergeDiff(specOf(await read(job.own, resource, object.metadata.name)), specOf(object));
  await patch(job.user, resource, object, { metadata: object.metadata, spec });
}
