import { isApiError } from '../api/api-error.ts';
import { resourceQuotas } from '../api/builtin.ts';
import { isRestoreFinished, restoreRefusedReason, restoreRejectedReason } from '../api/cluster/backup.ts';
import { hasFeature } from '../api/cluster/features.ts';
import { withoutWitnesses } from '../api/cluster/witness.ts';
import type { BackupRestoreOf } from '../api/generated/backup-restore.ts';
import {
  backupRestores,
  clusters,
  instances,
  members,
  storagePools,
  storageVolumes,
  trashItems,
} from '../api/generated/resources.ts';
import type { SnapshotOf } from '../api/generated/snapshot.ts';
import { buildTargetReference } from '../api/operation.ts';
import { readDiskID } from '../api/storage/disk-requests.ts';
import type { StorageQuota } from '../api/storage/trash-drops.ts';
import { describeError } from '../base/describe-error.ts';
import { applyPlan, dryRunPlan } from './apply/apply-plan.ts';
import { claimInstance, isClaimedBy, maxRestoreDurationMs } from './apply/claim-instances.ts';
import { finishPlan } from './apply/finish-plan.ts';
import { IncompleteRestoreError } from './apply/require-usable-disks.ts';
import { restoreIntoExistingObjects } from './apply/restore-into-existing-objects.ts';
import { planSnapshotRestore, restoreWithVolumes } from './apply/restore-with-volumes.ts';
import { readSavedPlan } from './apply/saved-plan.ts';
import { listAll, poll } from './client.ts';
import { restoredKinds } from './kinds.ts';
import { checkSpace } from './plan/check-space.ts';
import { listInstancesToStop } from './plan/list-instances-to-stop.ts';
import { findConflicts, planRefill } from './plan/plan-refill.ts';
import { isOnline, type ClusterFacts, type RestorePlan, type InstanceOrVolume } from './plan/restore-plan.ts';
import { listExistingObjects, patchIfUnchanged, type RestoreJob } from './restore-job.ts';
import { openBackupSource, openUploadSource } from './sources/backup-source.ts';
import { findScheduledStream, type BackupSourceDeps } from './sources/scheduled-backup.ts';
import type { PlanningSource } from './sources/source.ts';
import { openTrashSource } from './sources/trash-source.ts';

export interface RunDeps extends BackupSourceDeps {
  /** The free space in the data directory of a member, where it stages content. */
  readonly readStagingBytes: (member: string, signal: AbortSignal) => Promise<number>;
}

export interface RestoreOutcome {
  readonly phase: 'Cancelled' | 'Failed' | 'Succeeded';
  readonly reason: string;
  readonly message: string;
}

const maxRounds = 3;

/** Checks the restore, and carries it out. The caller undoes any outcome but success. */
export async function runRestore(deps: RunDeps, job: RestoreJob): Promise<RestoreOutcome> {
  const { of, snapshot } = job.restore.spec;
  // Tenants can read the message of a rejection, so it must not name the backup destination.
  let reason = 'BackupUnreadable';
  try {
    if (snapshot !== undefined) {
      reason = restoreRejectedReason;
      const whole = await planSnapshotRestore(job, snapshot.name);
      checkDiskID(job, whole.instance);
      await checkRivals(
        job,
        whole.parts.map(({ subject }) => buildTargetReference(subject)),
      );
      reason = 'ItemsFailed';
      return { phase: 'Succeeded', reason: 'Succeeded', message: await restoreWithVolumes(job, whole) };
    }
    const source = of && (await openSource(deps, job, of));
    reason = restoreRejectedReason;
    const plan = of && source && (await planWithClaims(deps, job, of, source));
    if (plan === undefined) await prepareRefill(job);
    reason = 'ItemsFailed';
    const message = await (source && plan
      ? applyPlan(job, source, plan)
      : restoreIntoExistingObjects(job, await findScheduledStream(deps, job)));
    return { phase: 'Succeeded', reason: 'Succeeded', message };
  } catch (error) {
    if (error instanceof IncompleteRestoreError) return describeIncomplete(error);
    // If the API was unavailable, a refill (a restore of existing objects' disks) continues in its next attempt.
    if (of === undefined && isApiError(error) && !isApiError(error, 'Forbidden', 'Invalid')) throw error;
    if (reason === 'ItemsFailed' && isApiError(error, 'Forbidden', 'Invalid')) reason = restoreRefusedReason;
    return { phase: 'Failed', reason, message: describeError(error) };
  }
}

/** Finishes a restore that an earlier attempt has committed. Returns undefined if that attempt has left no plan. */
export async function resumeRestore(job: RestoreJob): Promise<RestoreOutcome | undefined> {
  const plan = await readSavedPlan(job);
  if (plan === undefined) return undefined;
  try {
    const message = await finishPlan(job, plan, job.restore.status?.restored ?? []);
    return { phase: 'Succeeded', reason: 'Succeeded', message };
  } catch (error) {
    if (error instanceof IncompleteRestoreError) return describeIncomplete(error);
    return { phase: 'Failed', reason: 'ItemsFailed', message: describeError(error) };
  }
}

function describeIncomplete({ reason, message }: IncompleteRestoreError): RestoreOutcome {
  return { phase: 'Failed', reason, message };
}

/**
 * Plans the restore and takes its claims. It plans again after each new claim, because the former holder may have moved
 * the instance or replaced a disk.
 */
async function planWithClaims(
  deps: RunDeps,
  job: RestoreJob,
  of: BackupRestoreOf,
  source: PlanningSource,
): Promise<RestorePlan> {
  await job.report('checking the cluster');
  for (let round = 1; ; round += 1) {
    const facts = await readFacts(job, of);
    const draft = await source.plan(facts);
    const affected = listInstancesToStop(facts.present, draft);
    const unclaimed = affected.filter((one) => !isClaimedBy(job, one));
    // A moving instance needs its space on the target, which the next round checks. Its source may be evacuated.
    const isMoving = unclaimed.some(({ status }) => status?.move !== undefined);
    const plan = isMoving ? draft : await withSpace(deps, job, facts, { plan: draft, source });
    checkDiskID(job, (of.kind === 'Instance' ? plan.instances : plan.volumes)[0]?.existing);
    await dryRunPlan(job, plan);
    await checkRivals(
      job,
      [...plan.volumes, ...plan.instances].map(({ object }) => buildTargetReference(object)),
    );
    if (unclaimed.length === 0) return plan;
    if (round > maxRounds) throw new Error('the instances that it overwrites keep changing');
    for (const instance of unclaimed) await claimInstance(job, instance);
  }
}

async function withSpace(
  deps: RunDeps,
  job: RestoreJob,
  facts: ClusterFacts,
  { plan, source }: { readonly plan: RestorePlan; readonly source: PlanningSource },
): Promise<RestorePlan> {
  const items = hasFeature(facts, 'trashSwaps') ? await listAll(job.own, trashItems) : [];
  const quotas = await listAll<StorageQuota>(job.own, resourceQuotas);
  const isStreamed = source.stream !== undefined;
  const staging =
    isStreamed && plan.images.length === 0 ? new Map<string, number>() : await readStaging(deps, job, facts);
  const drops = checkSpace(facts, { ...plan, isStreamed }, staging, { items, quotas });
  // The requester may not be allowed to know the items of other namespaces.
  const notes = drops.map(
    ({ metadata: { name, namespace } }) =>
      `${namespace === facts.namespace ? `trash item ${name}` : 'a trash item of another namespace'} is dropped for space`,
  );
  return { ...plan, drops, notes: [...notes, ...plan.notes] };
}

/** Accepts a refill. That cancels any older refill of the same objects, and this function waits for it to end. */
async function prepareRefill({ own, restore, report }: RestoreJob): Promise<void> {
  if (restore.status?.phase === 'Running') return;
  await poll(own, maxRestoreDurationMs, async () => {
    const restores = await listAll(own, backupRestores);
    const disks = [...(await listAll(own, instances)), ...(await listAll(own, storageVolumes))];
    const facts = { members: await listAll(own, members), pools: await listAll(own, storagePools) };
    const pools = planRefill(restore, { ...facts, disks, restores });
    const { older } = findConflicts(restore, restores);
    if (older !== undefined)
      await report(`waiting for BackupRestore ${older.metadata.name}`, { phase: 'Pending' });
    // Clearing the status makes the cluster create each pool again. Storage that still exists is reused, and nothing in
    // it is removed.
    else
      for (const pool of pools)
        await patchIfUnchanged(own, storagePools, pool, { status: { made: null, members: null } });
    return older === undefined;
  });
  await report('in progress', { phase: 'Running' });
}

function openSource(deps: RunDeps, job: RestoreJob, of: BackupRestoreOf): Promise<PlanningSource> {
  const { schedule, trashItem } = job.restore.spec;
  if (trashItem !== undefined) return openTrashSource(job, trashItem);
  return schedule === undefined ? openUploadSource(deps, job) : openBackupSource(deps, job, of, schedule);
}

async function readFacts(job: RestoreJob, of: BackupRestoreOf): Promise<ClusterFacts> {
  const { spec } = job.restore;
  return {
    request: { ...spec, of },
    namespace: job.own.namespace,
    present: (await Promise.all(restoredKinds.map((resource) => listExistingObjects(job, resource)))).flat(),
    instances: await listAll(job.own, instances),
    members: withoutWitnesses(await listAll(job.own, members)),
    pools: await listAll(job.own, storagePools),
    featureLevel: (await listAll(job.own, clusters))[0]?.status?.featureLevel ?? 0,
  };
}

async function readStaging(
  { readStagingBytes }: RunDeps,
  { own }: RestoreJob,
  facts: ClusterFacts,
): Promise<ReadonlyMap<string, number>> {
  const online = facts.members.map(({ metadata }) => metadata.name).filter((name) => isOnline(facts, name));
  // A member that does not respond must not block a restore to the others. It checks its space again during an upload.
  const read = async (name: string) =>
    [name, await readStagingBytes(name, own.signal).catch(() => Infinity)] as const;
  return new Map(await Promise.all(online.map(read)));
}

function checkDiskID({ restore }: RestoreJob, existing: InstanceOrVolume | undefined): void {
  // The disk ID is compared only in the first attempt, because the undo of an earlier attempt replaces the disk itself.
  const { diskID = existing && readDiskID(existing) } = restore.status?.attempts === 1 ? restore.spec : {};
  if (existing !== undefined && readDiskID(existing) !== diskID)
    throw new Error(`the disk of ${existing.metadata.name} was replaced after the restore was requested`);
}

/** Throws if another restore overwrites the same disk, because the one that fails would revert the other's work. */
async function checkRivals({ own, report, restore }: RestoreJob, wanted: SnapshotOf[]): Promise<void> {
  // Publishes its own disks first, so that of two concurrent restores at least one sees the other.
  await report('checking other restores', { restored: wanted });
  for (const other of await listAll(own, backupRestores)) {
    const { metadata, spec, status } = other;
    const isBeside =
      (spec.to?.namespace ?? spec.of?.namespace) === own.namespace && !isRestoreFinished(other);
    const shared = status?.restored?.find(({ kind, name }) =>
      wanted.some((one) => one.kind === kind && one.name === name),
    );
    if (isBeside && shared !== undefined && metadata.uid !== restore.metadata.uid)
      throw new Error(
        `BackupRestore ${metadata.name} is restoring ${shared.name}; wait for it, or delete it`,
      );
  }
}
