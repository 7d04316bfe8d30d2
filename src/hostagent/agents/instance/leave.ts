import { isTrue } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import { isHandedOver, liveMoveSharesDisks } from '../../../api/placement/move.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { commitStatus, uidOf } from '../../shared/agent-tools.ts';
import { hostNameOf, volumeName } from '../../shared/instance-names.ts';
import { reconcileUnknownInstance, type StrayDeps } from './reconcile-strays.ts';

const resumeMs = 2_000;
const resumeRecheckMs = 200;

/**
 * Runs on the source of a move after the handover, and keeps the old copy until the move ends. If the instance is being
 * deleted, the source ends the move itself: it could not tell a deleted object from a lost one later, so the deletion waits.
 */
export async function finishMoveOnSource(
  deps: StrayDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { name, namespace = 'default', deletionTimestamp } = stored.metadata;
  if (deletionTimestamp === undefined)
    return liveMoveSharesDisks(stored) ? releaseDisks(deps, stored, signal) : undefined;
  // Record that this member's copy may be removed before ending the move, because the removal may outlast the object.
  const result = await reconcileUnknownInstance(deps, { namespace, name }, signal);
  if (isHandedOver(stored.status?.move))
    await commitStatus(deps, instances, stored, { move: undefined }, signal);
  return result;
}

/** The VM runs on the target, which waits until this member has closed the shared disks. */
async function releaseDisks(
  deps: StrayDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const name = hostNameOf(stored);
  const record = await deps.records.get(volumeName(name, uidOf(stored)));
  if (!isHandedOver(stored.status?.move) || typeof record !== 'object' || record.move !== 'leaving')
    return undefined;
  // Waits briefly for the guest to resume, because the release puts load on the pool and the store.
  const sinceMs = deps.clock.now() - Date.parse(stored.status?.move?.handedOverAt ?? '');
  if (!isTrue(stored.status, 'Running') && Math.abs(sinceMs) < resumeMs)
    return { recheckMs: resumeRecheckMs };
  if ((await deps.driver.observe(name, signal))?.state === 'Running')
    await deps.driver.apply({ action: 'kill', name }, signal);
  return reconcileUnknownInstance(deps, stored.metadata, signal);
}
