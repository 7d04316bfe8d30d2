import type { BackupRestore } from '../../api/generated/backup-restore.ts';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { isRestoreFinished } from '../../api/cluster/backup.ts';
import { findBackupRestoreClaim, isMoveClaim, isMoveWaitingForClaim } from '../../api/instance/claim.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { endMove } from '../move/end.ts';

export interface ClaimHolderDeps {
  readonly listRestores: () => readonly BackupRestore[];
  /** Looks up an Operation in the instance's namespace. */
  readonly getOperation: (name: string) => Operation | undefined;
  readonly nowMs: () => number;
}

/**
 * How long a controller's move may wait for a claim. An evacuation tries three times, and then stops the instance where
 * it is. A tenant could otherwise block the evacuation with one claim.
 */
const maxQueuedMs = 10 * 60_000;

/** Whether the instance has a claim that can outlive its holder or reach a deadline. */
export function mayClaimExpire({ status }: Instance): boolean {
  return (findBackupRestoreClaim({ status }) ?? status?.operation ?? status?.move) !== undefined;
}

/** Returns the status without the claims whose holder is gone or whose deadline has passed. */
export function endExpiredClaims(instance: Instance, deps: ClaimHolderDeps): InstanceStatus {
  const status = { ...instance.status };
  const { claim: shown, move, operation } = status;
  const isOverdue = Date.parse(shown?.deadline ?? '') < deps.nowMs();
  if (findBackupRestoreClaim(instance) !== undefined) {
    const holder = deps.listRestores().find(({ metadata }) => metadata.uid === shown?.uid);
    // After a failed undo or a recovery, only some disks may be overwritten, and the instance must not start on them.
    const isUnsafe = shown?.keepsStopped === true && holder?.status?.committed !== true;
    if (holder === undefined || (!isUnsafe && (isRestoreFinished(holder) || isOverdue))) delete status.claim;
  }
  // An Operation enforces its own timeout, but it can vanish earlier if a user removes its finalizer.
  if (operation !== undefined && deps.getOperation(operation.name)?.metadata.uid !== operation.uid)
    delete status.operation;
  if (move === undefined || isHandedOver(move)) return status;

  const waitedMs =
    isMoveWaitingForClaim(move) && move.reason !== 'Requested'
      ? deps.nowMs() - Date.parse(move.startedAt ?? '')
      : 0;
  const fail = (message: string): void =>
    endMove({ ...instance, status }, move, { result: 'Failed', message }, deps);
  if (waitedMs > maxQueuedMs)
    fail(`it has not begun within ${maxQueuedMs / 60_000} minutes: ${move.message ?? ''}`);
  else if (isOverdue && isMoveClaim(shown)) fail('it has not ended by its deadline');
  return status;
}
