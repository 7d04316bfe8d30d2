import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import {
  describeClaim,
  findDisruptionClaim,
  findBackupRestoreClaim,
  claimRemovesInstance,
  type DisruptionClaim,
} from '../../api/instance/claim.ts';
import { evaluateStartStopProgress } from '../../api/instance/instance-progress.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { heldStoppedReason } from '../../api/link/replica.ts';
import { isRenamedFrom } from '../../api/placement/is-renamed-from.ts';
import { systemClock } from '../../base/clock.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { poll, waitUnlessFailing } from '../client.ts';
import {
  listExistingObjects,
  listCreatedOrClaimedObjects,
  patch,
  patchIfUnchanged,
  reread,
  update,
  type RestoreJob,
} from '../restore-job.ts';

/** The maximum duration of one attempt at a restore, and so of its claims. */
export const maxRestoreDurationMs = 7 * 24 * 3_600_000;
/** How long a restore waits for another disruption to end, and for a shutdown. */
const timeoutMs = 15 * 60_000;
const usualShutdownMs = 30_000;
const releaseMs = 20_000;

export function isClaimedBy({ restore }: Pick<RestoreJob, 'restore'>, instance: Instance): boolean {
  return findBackupRestoreClaim(instance)?.uid === restore.metadata.uid;
}

/** Takes the instance's claim once it is free. The instance keeps running. */
export async function claimInstance(job: RestoreJob, instance: Instance): Promise<void> {
  const { own, restore } = job;
  const { name } = instance.metadata;
  const findOther = (seen: Instance): DisruptionClaim | undefined =>
    isClaimedBy(job, seen) ? undefined : findDisruptionClaim(seen);
  await retryOnConflict(async () => {
    const current = await reread(own, instances, instance);
    const first = findOther(current);
    if (first !== undefined) await job.report(`instance ${name}: ${describeClaim(first)}`);
    const endMs = systemClock.monotonicMs() + timeoutMs;
    const isFree = (seen: Instance): boolean => {
      const other = findOther(seen);
      if (other !== undefined && (claimRemovesInstance(other) || systemClock.monotonicMs() > endMs))
        throw new Error(`instance ${name} is claimed by ${other.holder}`);
      return other === undefined;
    };
    const free = isFree(current)
      ? current
      : await job.whileIdle(() => waitUnlessFailing(own, instances, instance, isFree));
    if (isClaimedBy(job, free)) return;
    const nowMs = systemClock.now();
    const claim: DisruptionClaim = {
      action: 'Overwrite',
      holder: `BackupRestore ${restore.metadata.name}`,
      uid: restore.metadata.uid,
      keepsStopped: false,
      since: formatTimestamp(nowMs),
      deadline: formatTimestamp(nowMs + maxRestoreDurationMs),
    };
    await patchIfUnchanged(own, instances, free, { status: { claim } });
  });
  // A pending rename would combine the restored disk with the spec from before the restore. The claim makes later
  // renames fail.
  const successor = (await listExistingObjects(job, instances)).find((one) => isRenamedFrom(one, instance));
  if (successor !== undefined)
    throw new Error(`instance ${name} is being renamed to ${successor.metadata.name}`);
}

/**
 * Stops the instance, and returns the stopped object. An instance that the restore has not claimed is
 * stopped through its spec, which another client can revert.
 */
export async function keepStopped(job: RestoreJob, instance: Instance): Promise<Instance> {
  const { own, user } = job;
  const stopping = await retryOnConflict(async () => {
    const current = await reread(own, instances, instance);
    if (isClaimedBy(job, current))
      return patchIfUnchanged(own, instances, current, { status: { claim: { keepsStopped: true } } });
    return shouldRun(current) ? patch(user, instances, current, buildRunPatch(current, false)) : current;
  });
  const hasStopped = (seen: Instance): boolean => {
    requireKeptStopped(job, stopping, seen);
    if (!isClaimedBy(job, seen)) return evaluateStartStopProgress(seen, false).kind === 'done';
    // Only this reason of `Running` proves that the member has seen the restore's claim, and is not starting the instance.
    return (
      seen.status?.member === undefined || findCondition(seen.status, 'Running')?.reason === heldStoppedReason
    );
  };
  // Keep this restore's worker slot during an ordinary shutdown, because queueing for a new one would prolong the downtime.
  const endMs = systemClock.monotonicMs() + usualShutdownMs;
  const isOver = (seen: Instance): boolean => hasStopped(seen) || systemClock.monotonicMs() > endMs;
  const seen = await waitUnlessFailing(own, instances, instance, isOver);
  return hasStopped(seen)
    ? seen
    : job.whileIdle(() => waitUnlessFailing(own, instances, instance, hasStopped, timeoutMs));
}

/** Throws unless the instance cannot have run since `keepStopped` returned it as `stopped`. */
export function requireKeptStopped(job: RestoreJob, stopped: Instance, now: Instance): void {
  const isKept = isClaimedBy(job, stopped)
    ? isClaimedBy(job, now)
    : now.metadata.generation === stopped.metadata.generation;
  if (!isKept)
    throw new Error(
      `instance ${now.metadata.name} was started or changed during the restore; suspend what manages it, and try again`,
    );
}

export async function listClaimed(job: RestoreJob): Promise<readonly Instance[]> {
  return (await listCreatedOrClaimedObjects(job, instances)).filter((one) => isClaimedBy(job, one));
}

/** Stops what the restore keeps stopped through the specs too, for disks that need a repair after its claims have ended. */
export async function stopClaimed(job: RestoreJob): Promise<readonly Instance[]> {
  const held = (await listClaimed(job)).filter(({ status }) => status?.claim?.keepsStopped === true);
  for (const instance of held) await patch(job.own, instances, instance, buildRunPatch(instance, false));
  return held;
}

/**
 * Releases the restore's claims. It first lets the instances run and waits for their members, because the next holder
 * would mistake a stale report for a permanent hold.
 */
export async function releaseClaims(job: RestoreJob): Promise<void> {
  const setAll = async (claim: Partial<DisruptionClaim> | null): Promise<void> => {
    for (const instance of await listClaimed(job))
      await update(job.own, instance, (seen) => (isClaimedBy(job, seen) ? { status: { claim } } : undefined));
  };
  const isHeld = ({ status }: Instance): boolean =>
    findCondition(status, 'Running')?.reason === heldStoppedReason;
  await setAll({ keepsStopped: false });
  await poll(job.own, releaseMs, async () => !(await listClaimed(job)).some(isHeld));
  await setAll(null);
}
