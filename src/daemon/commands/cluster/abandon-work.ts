// A restored or recovered database may be older than the disks. A request that is unfinished in it may have been carried out
// or cancelled since, and repeating it would erase newer data.
import { isRestoreFinished } from '../../../api/cluster/backup.ts';
import { setCondition } from '../../../api/conditions.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { BackupRestore } from '../../../api/generated/backup-restore.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Operation } from '../../../api/generated/operation.ts';
import { backupRestores, instances, operations, storageVolumes } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { healableCondition } from '../../../api/healing/run-lease.ts';
import { findPromotedStandbyCopy, standbyFreshCondition } from '../../../api/healing/standby.ts';
import { survivableCondition } from '../../../api/healing/survivable.ts';
import { abandonedReasons } from '../../../api/operation.ts';
import { findPendingTransferRestore } from '../../../api/storage/disk-requests.ts';
import type { WriteOperation } from '../../../consensus/store/store.ts';
import type { PlanObjectRewrites } from './create-object-rewriter.ts';

const causes = {
  recovered: {
    reason: abandonedReasons.recovered,
    message: "the cluster was recovered from one member's database, so its result is unknown",
  },
  restored: {
    reason: abandonedReasons.restored,
    message: 'the cluster was restored from a backup, so its result is unknown',
  },
};

/**
 * Failed Operations are backdated beyond the time in which they clean up, because a cleanup would delete a copy that
 * may be in use by now.
 */
const backdateMs = 120_000;

type Cause = keyof typeof causes;

/** Fails the unfinished Operations, and withdraws the requests that members would still carry out. */
export function abandonOperations(
  revise: PlanObjectRewrites,
  cause: Cause,
  nowMs: number,
): readonly WriteOperation[] {
  return [
    ...revise(operations, (operation) => failOperation(operation, cause, nowMs)),
    ...revise(instances, (one) => withdrawRequests(cause === 'restored' ? forgetStandbyCopy(one) : one)),
    ...revise(storageVolumes, withdrawRequests),
  ];
}

/** Fails the unfinished BackupRestores. Neither resuming nor undoing one is safe, because both overwrite disks. */
export function abandonRestores(
  revise: PlanObjectRewrites,
  cause: Cause,
  nowMs: number,
): readonly WriteOperation[] {
  return revise(backupRestores, (restore): BackupRestore => {
    if (isRestoreFinished(restore)) return restore;
    const status = { ...restore.status, phase: 'Failed' as const };
    setCondition(status, { type: 'Failed', status: 'True', ...causes[cause] }, nowMs);
    return { ...restore, status };
  });
}

function failOperation(operation: Operation, cause: Cause, nowMs: number): Operation {
  const { status } = operation;
  if (status?.outcome !== undefined) return operation;
  const finishedAt = formatTimestamp(nowMs - backdateMs);
  return { ...operation, status: { ...status, outcome: { phase: 'Failed', ...causes[cause] }, finishedAt } };
}

/** The copy that a backup names has been overwritten since, or is on a host that is gone. One that a healing has promoted is the disk. */
function forgetStandbyCopy(instance: Instance): Instance {
  if (instance.status?.standby === undefined || findPromotedStandbyCopy(instance) !== undefined)
    return instance;
  const claims = [standbyFreshCondition, healableCondition, survivableCondition];
  const conditions = instance.status.conditions?.filter(({ type }) => !claims.includes(type));
  return { ...instance, status: { ...instance.status, conditions, standby: undefined } };
}

/** Marks a Transfer's `spec.restore` as done, and drops the request of an Operation. */
function withdrawRequests<T extends Instance | StorageVolume>(target: T): T {
  const { imageDigest, path }: { imageDigest?: string | undefined; path?: string | undefined } =
    target.status ?? {};
  const hasDisk = (imageDigest ?? path) !== undefined;
  // Keep the requests of an object with `spec.hold`, because the Transfer that holds it waits for them.
  const restore = hasDisk && target.spec.hold === undefined ? findPendingTransferRestore(target) : undefined;
  if ((restore ?? target.status?.operation) === undefined) return target;
  const done = restore && { restored: restore };
  return { ...target, status: { ...target.status, ...done, operation: undefined } };
}
