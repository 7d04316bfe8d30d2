import { ignoreReasons } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { wantsRunning, wantsFrozen } from '../../api/defaults.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { images, instances, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import { hasCompleted } from '../../api/instance/dependencies.ts';
import { buildReplica, findOwningSet, hasReplica } from '../../api/instance/instance-set.ts';
import { isServing } from '../../api/instance/is-ready.ts';
import { instanceSetLabel, restartedAnnotation, templateHashLabel } from '../../api/instance/set-marks.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { isSharing } from '../../api/sharing.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { read, dryRunCreate, waitUntil } from '../client.ts';
import { findResource } from '../kinds.ts';
import { comesWithNamespace } from '../plan/plan-restore.ts';
import type { RestorePlan } from '../plan/restore-plan.ts';
import { createWithRestoreMarker, ignoreCancellation, patch, type RestoreJob } from '../restore-job.ts';
import type { RestoreSource } from '../sources/source.ts';
import { consumeItem } from '../sources/trash-items.ts';
import { releaseClaims } from './claim-instances.ts';
import { createDisk } from './create-disks.ts';
import { evictTrashForSpace } from './evict-trash-for-space.ts';
import {
  nameRollbackSnapshot,
  overwriteDisks,
  replaceSpec,
  readAffectedInstances,
} from './overwrite-disks.ts';
import { supplyImage } from './stage-disk.ts';
import { finishSwaps, isSwapped, prepareSwaps } from './swap-disks.ts';

const maxNotes = 100;
const startupMs = 10 * 60_000;

/** Dry-runs the disks' objects as the requester, so that the API checks permissions, quotas and restrictions. */
export async function dryRunPlan(job: RestoreJob, plan: RestorePlan): Promise<void> {
  // The dry run is skipped if the disks depend on objects that the restore has yet to create, because
  // the API would reject them.
  if (plan.first.length > 0) return;
  for (const { object, existing } of [...plan.volumes, ...plan.instances])
    if (existing === undefined) await dryRunCreate(job.user, findResource(object), object);
  for (const planned of plan.instances) await replaceSpec(job, planned, true);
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
  for (const [done, planned] of disks.filter(({ existing }) => existing === undefined).entries()) {
    await job.report(`restoring ${describeSnapshotSource(buildTargetReference(planned.object))}`, {
      progress: `${done}/${disks.length}`,
    });
    await createDisk(job, source, planned);
  }
  await overwriteDisks(job, source, plan);
  const swaps = await prepareSwaps(job, plan);
  for (const planned of plan.instances) if (!isSwapped(planned)) await replaceSpec(job, planned, false);
  for (const object of plan.last) await createDependency(job, object);
  for (const { object, specAfterwards } of plan.images)
    await patch(job.user, images, object, { spec: specAfterwards });
  // From here on, neither a failure nor a cancellation is undone, because an undo would destroy what the instances
  // write.
  await job.report(swaps ? 'swapping the disks' : 'starting', {
    progress: `${disks.length}/${disks.length}`,
    committed: true,
    ...(swaps && { restored: swaps }),
  });
  const committed = ignoreCancellation(job);
  await finishSwaps(committed, swaps ?? []);
  // The spec follows the disk, so that the item of the former disk has the former spec.
  for (const planned of plan.instances.filter(isSwapped)) await replaceSpec(committed, planned, false);
  for (const { existing, trashItem } of disks)
    if (trashItem && !existing) await consumeItem(committed, trashItem);
  for (const { object, original, staged } of plan.instances)
    if (staged === undefined) await release(committed, object, original);
  await releaseClaims(committed);
  if (job.restore.spec.trashItem !== undefined) await awaitServing(job, plan);
  const count = (length: number, { kind }: { readonly kind: string }): string =>
    `${length} ${kind}${length === 1 ? '' : 's'}`;
  return `restored ${count(plan.instances.length, instances)} and ${count(plan.volumes.length, storageVolumes)}`;
}

/** An undo has succeeded only when the service is back. */
async function awaitServing(job: RestoreJob, plan: RestorePlan): Promise<void> {
  const names = [
    ...plan.instances.map(({ object }) => object),
    ...(await readAffectedInstances(job, plan)),
  ].map(({ metadata }) => metadata.name);
  const isBack = (seen: Instance): boolean =>
    isServing(seen) || !shouldRun(seen) || wantsFrozen(seen.spec) || hasCompleted(seen);
  for (const name of new Set(names)) {
    const instance = await read(job.own, instances, name);
    if (instance === undefined || isBack(instance)) continue;
    await job.report(`waiting until ${name} serves`);
    await job.whileIdle(() => waitUntil(job.own, instances, instance, isBack, startupMs));
  }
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

/** Starts the instance if it was running, and returns a replica to its set. */
async function release(job: RestoreJob, { metadata, spec }: Instance, original: Instance): Promise<void> {
  const current = await read(job.own, instances, metadata.name);
  if (current === undefined) throw new Error(`instance ${metadata.name} was deleted meanwhile`);
  if (wantsRunning(spec)) {
    // `spec.running` is set to its value in the backup, where it is usually absent.
    const start: { readonly spec?: object } = buildRunPatch(current, true);
    await patch(job.user, instances, current, {
      ...start,
      spec: { ...start.spec, running: spec.running ?? null },
    });
  }
  const setName =
    job.restore.spec.isolated === true ? undefined : original.metadata.labels?.[instanceSetLabel];
  if (setName === undefined || findOwningSet(current) !== undefined) return;
  const marks = markAsReplica(await read(job.own, instanceSets, setName), metadata.name, original);
  if (marks !== undefined) await patch(job.user, instances, current, { metadata: marks });
}

/** Returns the metadata that makes the instance a replica now, or once a set with that many replicas adopts it. */
function markAsReplica(set: InstanceSet | undefined, name: string, original: Instance): object | undefined {
  // The replica gets the set's current template hash, because the set would otherwise replace the restored disk at once.
  const replica = set === undefined ? original : buildReplica(set, name);
  if (set !== undefined && hasReplica(set, name)) return replica.metadata;
  if (name !== original.metadata.name) return undefined;
  const { labels = {}, annotations = {} } = replica.metadata;
  return {
    labels: { [instanceSetLabel]: labels[instanceSetLabel], [templateHashLabel]: labels[templateHashLabel] },
    annotations: { [restartedAnnotation]: annotations[restartedAnnotation] },
  };
}
