import { isDeepStrictEqual } from 'node:util';
import { ignoreReasons } from '../../../api/api-error.ts';
import { namespaces, type Namespace } from '../../../api/builtin.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { instances as resource } from '../../../api/generated/resources.ts';
import { findBackupRestoreClaim } from '../../../api/instance/claim.ts';
import { heldStoppedReason, readReplicaState } from '../../../api/link/replica.ts';
import { isHeldForHandover } from '../../../api/placement/move.ts';
import { createDeadline } from '../../../base/deadline.ts';
import type { DeviceProblem } from '../../device/driver.ts';
import type { LeaseWatchdog } from '../../lease/guard.ts';
import { mayRun } from '../../lease/run-leases.ts';
import type { PickTools } from '../instance-tools.ts';
import type { FindFailoverBlocker } from './failover-check.ts';

export type StartObstacleDeps = PickTools<'clock' | 'clusterApi' | 'memberName'> & {
  readonly findHeirObstacle: FindFailoverBlocker;
  readonly guard: Pick<LeaseWatchdog, 'list' | 'nowMs'>;
};

const startAnswerMs = 15_000;
const restartAnswerMs = 1_000;

/**
 * Confirms the placement with the API before a start, because the cache may be stale and the instance placed
 * elsewhere. A restart after a crash proceeds even if the API is unreachable, unless the lease has ended: the
 * instance was just running here.
 */
export async function findStartObstacle(
  { clock, clusterApi, findHeirObstacle, guard, memberName }: StartObstacleDeps,
  stored: Instance,
  { isRestart }: { readonly isRestart: boolean },
  signal: AbortSignal,
): Promise<DeviceProblem | undefined> {
  const { name, namespace = 'default' } = stored.metadata;
  const answerMs = isRestart ? restartAnswerMs : startAnswerMs;
  using deadline = createDeadline(clock, answerMs, 'checking its placement', signal);
  const [current, home] = await Promise.all([
    clusterApi.get(resource, { name, namespace }, deadline.signal),
    fetchNamespace(clusterApi, namespace, deadline.signal),
  ]).catch((error: unknown) => {
    if (isRestart && !signal.aborted) return [stored, undefined] as const;
    throw error;
  });
  if (current === undefined || !isSamePlacement(stored, current, memberName) || isHeldForHandover(current)) {
    return { reason: 'PlacementChanged', message: 'its placement has changed' };
  }
  const claim = findBackupRestoreClaim(current);
  if (claim?.keepsStopped === true)
    return { reason: heldStoppedReason, message: `kept stopped by ${claim.holder}` };
  if (current.spec.hold !== undefined)
    return { reason: heldStoppedReason, message: 'a transfer keeps it stopped' };
  if (readReplicaState(home).mode === 'standby')
    return { reason: heldStoppedReason, message: 'its namespace is a standby' };
  // A crashed instance has run since the host booted, so no failover target has powered this host off and taken over.
  const message = isRestart ? undefined : await findHeirObstacle(home);
  if (message !== undefined) return { reason: 'HeirMayRun', message };
  if (mayRun(guard, current)) return undefined;
  return { reason: 'NoRunLease', message: 'it starts when this member has renewed its run lease' };
}

/** Queries the API, because the namespace cache may still be empty after a restart, and a replica must never run. */
export async function fetchNamespace(
  clusterApi: StartObstacleDeps['clusterApi'],
  name: string,
  signal: AbortSignal,
): Promise<Namespace | undefined> {
  // The roles of an earlier release forbid this request. Such a release has no standby namespaces.
  return clusterApi.get(namespaces, { name }, signal).catch(ignoreReasons('Forbidden'));
}

function isSamePlacement(stored: Instance, { metadata, status }: Instance, memberName: string): boolean {
  return isDeepStrictEqual(
    [metadata.uid, status?.epoch, status?.member],
    [stored.metadata.uid, stored.status?.epoch, memberName],
  );
}
