import { findCondition } from '../../../api/conditions.ts';
import { wantsFrozen } from '../../../api/defaults.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { findLiveTransferRequest } from '../../../api/link/live-transfer.ts';
import type { PickTools } from '../instance-tools.ts';
import type { InstanceReconcileState } from '../reconcile-state.ts';
import { findLivenessFailure, findRestartOperation, shouldBeRunning } from '../plan-with-restarts.ts';

/** Sets `pass.livenessFailure` when this run has reached its failure threshold, and otherwise `pass.livenessRecheckMs`. */
export function checkLiveness(
  { clock, liveness: probes }: PickTools<'clock' | 'liveness'>,
  pass: InstanceReconcileState,
): void {
  const { hostName, observed, stored, world } = pass;
  const { isMachine = false, liveness } = expandWithExistingProfiles(stored, world.getProfile);
  const startedAtMs = observed?.startedAtMs;
  if (liveness === undefined || startedAtMs === undefined || !staysUp(pass) || isSuspended(pass)) {
    probes.forget(hostName);
    return;
  }
  const result = probes.check(hostName, { startedAtMs, isMachine, liveness });
  if ('recheckMs' in result) {
    pass.livenessRecheckMs = result.recheckMs;
    return;
  }
  pass.livenessFailure = {
    startedAt: formatTimestamp(startedAtMs),
    failedAt: formatTimestamp(clock.now()),
    message: result.failure,
    restarts: (stored.status?.livenessFailure?.restarts ?? 0) + 1,
  };
}

/** Whether the instance is running, and nothing is about to stop it. */
function staysUp(pass: InstanceReconcileState): boolean {
  const { observed, stored } = pass;
  if (observed?.state !== 'Running' || observed.stopRequestedAtMs !== undefined) return false;
  return (
    shouldBeRunning(pass) &&
    (findRestartOperation(stored, observed) ?? findLivenessFailure(stored, observed)) === undefined
  );
}

/** A probe is not meaningful while an instance is frozen, moving or being set up. */
function isSuspended({ observed, stored }: InstanceReconcileState): boolean {
  const isFrozen = observed?.isFrozen === true || wantsFrozen(stored.spec);
  const isMoving = (stored.status?.move ?? findLiveTransferRequest(stored)) !== undefined;
  return isFrozen || isMoving || findCondition(stored.status, 'Ready')?.reason === 'CloudInitRunning';
}
