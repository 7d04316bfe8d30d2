// The steps of a restore after its commit. Each can be repeated, so that a member that takes over finishes them.
import { restoreDisksMissingReason } from '../../api/cluster/backup.ts';
import { wantsRunning, wantsFrozen } from '../../api/defaults.ts';
import type { BackupRestoreStatusRestored } from '../../api/generated/backup-restore.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import { hasCompleted } from '../../api/instance/dependencies.ts';
import { buildReplica, findOwningSet, hasReplica } from '../../api/instance/instance-set.ts';
import { isServing } from '../../api/instance/is-ready.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import { instanceSetLabel, restartedAnnotation, templateHashLabel } from '../../api/instance/set-marks.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { read, waitUnlessFailing } from '../client.ts';
import { findResource } from '../kinds.ts';
import type { InstanceOrVolume, RestorePlan } from '../plan/restore-plan.ts';
import { ignoreCancellation, patch, type RestoreJob } from '../restore-job.ts';
import { consumeItem } from '../sources/trash-items.ts';
import { isClaimedBy, releaseClaims } from './claim-instances.ts';
import { readAffectedInstances, replaceSpec } from './overwrite-disks.ts';
import { IncompleteRestoreError, requireUsableDisks } from './require-usable-disks.ts';
import { finishSwaps, isSwapped } from './swap-disks.ts';

const startupMs = 10 * 60_000;

/** Returns the success message. */
export async function finishPlan(
  job: RestoreJob,
  plan: RestorePlan,
  swaps: readonly BackupRestoreStatusRestored[],
): Promise<string> {
  const committed = ignoreCancellation(job);
  const unswapped = await finishSwaps(committed, swaps);
  if (unswapped.length > 0) throw new IncompleteRestoreError(restoreDisksMissingReason, unswapped);
  // The spec follows the disk, so that the item of the former disk has the former spec.
  for (const planned of plan.instances.filter(isSwapped)) {
    const current = await read(committed.own, instances, planned.object.metadata.name);
    if (current !== undefined && isClaimedBy(job, current)) await replaceSpec(committed, planned, false);
  }
  for (const { existing, trashItem } of [...plan.volumes, ...plan.instances])
    if (trashItem && !existing) await consumeItem(committed, trashItem);
  for (const { object, original, staged } of plan.instances)
    if (staged === undefined) await release(committed, object, original);
  await releaseClaims(committed);
  // An instance that cannot write may never serve.
  requireUsableDisks(await readScope(committed, plan), plan.missing);
  if (job.restore.spec.trashItem !== undefined) {
    await awaitServing(job, plan);
    requireUsableDisks(await readScope(committed, plan));
  }
  const count = (length: number, { kind }: { readonly kind: string }): string =>
    `${length} ${kind}${length === 1 ? '' : 's'}`;
  return `restored ${count(plan.instances.length, instances)} and ${count(plan.volumes.length, storageVolumes)}`;
}

async function readScope({ own }: RestoreJob, plan: RestorePlan): Promise<readonly InstanceOrVolume[]> {
  const restored = [...plan.volumes, ...plan.instances].map(({ object }) => buildTargetReference(object));
  const scope: InstanceOrVolume[] = [];
  for (const one of [...restored, ...(plan.leftAlone ?? [])]) {
    const found = await read(own, findResource<InstanceOrVolume>(one), one.name);
    if (found !== undefined) scope.push(found);
  }
  return scope;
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
    await job.whileIdle(() => waitUnlessFailing(job.own, instances, instance, isBack, startupMs));
  }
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
