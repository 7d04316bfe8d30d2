import { isApiError } from '../../api/api-error.ts';
import { isRestoreFinished, restoreRefusedReason, restoreRejectedReason } from '../../api/cluster/backup.ts';
import { claimsLevel } from '../../api/cluster/feature-level.ts';
import type { BackupRestoreOf } from '../../api/generated/backup-restore.ts';
import {
  backupRestores,
  backupSchedules,
  instances,
  members,
  storagePools,
  clusters,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { describeError } from '../../base/describe-error.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';
import { openPlace, openPlacedBackup, type PlaceDeps } from '../open-place.ts';
import { applyPlan, tryPlan } from './apply-plan.ts';
import { checkSpace } from './check-space.ts';
import { claimInstance, isClaimedBy } from './claim-instances.ts';
import { restoredKinds } from './kinds.ts';
import { describeDisk, listAffected } from './overwrite-disks.ts';
import { planRestore } from './plan-restore.ts';
import type { Job } from './restore-job.ts';
import { listPresent } from './restore-job.ts';
import { isOnline, type Facts, type RestorePlan } from './restore-plan.ts';
import { openBackupSource, openClientSource, type Source } from './supply-content.ts';
import { TrashSource } from './trash-source.ts';

export interface RunDeps extends PlaceDeps {
  /** The free space in the data directory of a member, where it stages content. */
  readonly readStagingBytes: (member: string, signal: AbortSignal) => Promise<number>;
}

export interface Outcome {
  readonly phase: 'Cancelled' | 'Failed' | 'Succeeded';
  readonly reason: string;
  readonly message: string;
}

const maxRounds = 3;

/** Checks the restore, and carries it out. The caller undoes any outcome but success. */
export async function runRestore(deps: RunDeps, job: Job, of: BackupRestoreOf): Promise<Outcome> {
  // Tenants are shown the message of a rejection, so that must not name the destination.
  let reason = 'BackupUnreadable';
  try {
    const source = await openSource(deps, job, of);
    reason = restoreRejectedReason;
    await job.report('checking the cluster');
    const plan = await planWithClaims(deps, job, of, source);
    reason = 'ItemsFailed';
    return { phase: 'Succeeded', reason: 'Succeeded', message: await applyPlan(job, source, plan) };
  } catch (error) {
    if (reason === 'ItemsFailed' && isApiError(error, 'Forbidden', 'Invalid')) reason = restoreRefusedReason;
    return { phase: 'Failed', reason, message: describeError(error) };
  }
}

/** Plans again after each new claim, because its former holder may have moved the instance or replaced a disk. */
async function planWithClaims(
  deps: RunDeps,
  job: Job,
  of: BackupRestoreOf,
  source: Source,
): Promise<RestorePlan> {
  for (let round = 1; ; round += 1) {
    const facts = await readFacts(job, of, source);
    const draft = planRestore(facts);
    const isCompleted = await source.prepare?.(draft, facts);
    const plan = isCompleted === true ? planRestore({ ...facts, contents: source.contents }) : draft;
    checkSpace(facts, plan, await readStaging(deps, job, facts));
    checkDiskID(job, of, plan);
    await tryPlan(job, plan);
    // Lists the disks before checking for others, so that of two concurrent restores at least one sees the other.
    await job.report('checking other restores', {
      restored: [...plan.volumes, ...plan.instances].map(describeDisk),
    });
    await checkRivals(job, plan);
    const affected = facts.featureLevel < claimsLevel ? [] : listAffected(facts.present, plan);
    const unclaimed = affected.filter((one) => !isClaimedBy(job, one));
    if (unclaimed.length === 0) return plan;
    if (round > maxRounds) throw new Error('the instances that it overwrites keep changing');
    for (const instance of unclaimed) await claimInstance(job, instance);
  }
}

async function openSource(deps: RunDeps, job: Job, of: BackupRestoreOf): Promise<Source> {
  const { schedule: name, backup, trashItem } = job.restore.spec;
  if (trashItem !== undefined) return TrashSource.open(job, trashItem);
  const { clusterApi, signal } = job.own;
  if (name === undefined) return openClientSource(job);
  const schedule = await outlastElection(() => clusterApi.get(backupSchedules, { name }, signal));
  if (schedule === undefined) throw new Error(`there is no BackupSchedule ${name}`);
  return openBackupSource(
    job,
    of,
    await openPlacedBackup(await openPlace(deps, schedule, signal), backup, signal),
  );
}

async function listAll<T extends KubernetesObject>(
  { own }: Job,
  resource: Resource<T>,
): Promise<readonly T[]> {
  return (await outlastElection(() => own.clusterApi.list(resource, {}, own.signal))).items;
}

async function readFacts(job: Job, of: BackupRestoreOf, { contents }: Source): Promise<Facts> {
  const {
    to,
    overwrite,
    isolated,
    trashItem,
    keepVolumes = trashItem && of.kind === 'Instance',
  } = job.restore.spec;
  return {
    request: { of, to, overwrite, keepVolumes, isolated, trashItem },
    contents,
    namespace: job.own.namespace,
    present: (await Promise.all(restoredKinds.map((resource) => listPresent(job, resource)))).flat(),
    instances: await listAll(job, instances),
    members: await listAll(job, members),
    pools: await listAll(job, storagePools),
    featureLevel: (await listAll(job, clusters))[0]?.status?.featureLevel ?? 0,
  };
}

async function readStaging(
  { readStagingBytes }: RunDeps,
  { own }: Job,
  facts: Facts,
): Promise<ReadonlyMap<string, number>> {
  const online = facts.members.map(({ metadata }) => metadata.name).filter((name) => isOnline(facts, name));
  // A member that does not respond must not block a restore to the others. It checks its space again during an upload.
  const read = async (name: string) =>
    [name, await readStagingBytes(name, own.signal).catch(() => Infinity)] as const;
  return new Map(await Promise.all(online.map(read)));
}

function checkDiskID({ restore }: Job, of: BackupRestoreOf, plan: RestorePlan): void {
  const { existing } = (of.kind === 'Instance' ? plan.instances : plan.volumes)[0] ?? {};
  // The undo of an earlier attempt has replaced the disk itself.
  const { diskID = existing && readDiskID(existing) } = restore.status?.attempts === 1 ? restore.spec : {};
  if (existing !== undefined && readDiskID(existing) !== diskID)
    throw new Error(`the disk of ${existing.metadata.name} was replaced after the restore was requested`);
}

/** If two restores overwrote one disk, the one that fails would revert the other. */
async function checkRivals(job: Job, plan: RestorePlan): Promise<void> {
  const wanted = new Set(
    [...plan.volumes, ...plan.instances].map(({ object }) => `${object.kind}/${object.metadata.name}`),
  );
  for (const other of await listAll(job, backupRestores)) {
    const { metadata, spec, status } = other;
    const isBeside =
      (spec.to?.namespace ?? spec.of?.namespace) === job.own.namespace && !isRestoreFinished(other);
    const shared = status?.restored?.find(({ kind, name }) => wanted.has(`${kind}/${name}`));
    if (isBeside && shared !== undefined && metadata.uid !== job.restore.metadata.uid)
      throw new Error(
        `BackupRestore ${metadata.name} is restoring ${shared.name}; wait for it, or delete it`,
      );
  }
}
