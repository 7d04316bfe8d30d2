import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances as resource } from '../../api/generated/resources.ts';
import { instanceFinalizer } from '../../api/names.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { describeError } from '../../base/describe-error.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft, setAgentCondition, uidOf } from '../shared/agent-tools.ts';
import { isDiskFull } from '../exec/host-error.ts';
import type { Trash } from '../trash/trash.ts';
import type { RemovalScope } from '../instance/disk/instance-disks.ts';
import {
  toRecordedInstance,
  type InstanceRecord,
  type InstanceRecords,
} from '../storage/instance-records.ts';
import type { PickTools } from '../instance/instance-tools.ts';
import { hostNameOf, volumeName } from '../shared/instance-names.ts';
import { planRemoval } from '../instance/plan.ts';
import type { RestartPolicy } from '../instance/start/restart-policy.ts';
import type { CommitReportDeps } from '../instance/status/commit-report.ts';
import type { ReadyProbes } from '../instance/status/ready-probes.ts';
import { ownsContainer } from '../instance/strays/owns-container.ts';
import type { StrayList } from '../instance/strays/stray-list.ts';
import { isSameMessage } from '../../api/shown-text.ts';

export type RemoveDeps = PickTools<'clock' | 'disks' | 'driver' | 'records'>;

export type FinalizeInstanceDeps = RemoveDeps &
  CommitReportDeps &
  PickTools<'drains' | 'events' | 'liveness'> & {
    readonly readyProbes: ReadyProbes;
    readonly restarts: RestartPolicy;
    readonly strays: StrayList;
    readonly trash: Pick<Trash, 'keepDeleted' | 'takes'>;
  };

// No grace period: the instance is being deleted, so a clean shutdown would save nothing.
const deletionGraceMs = 0;
// The agent is woken when the removal job ends, but a caller without an agent has to poll.
const diskRecheckMs = 200;

/** Removes an instance that is being deleted, and drops its finalizer when nothing of it is left on this host. */
export async function finalizeDeletedInstance(
  deps: FinalizeInstanceDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { finalizers = [] } = stored.metadata;
  const hostName = hostNameOf(stored);
  const uid = uidOf(stored);
  try {
    const record = await deps.records.get(volumeName(hostName, uid));
    const known =
      record === undefined || record === 'unreadable' ? { uid, object: toRecordedInstance(stored) } : record;
    const waitMs =
      (await moveToTrash(deps, stored, known, signal)) ??
      (await removeInstancePermanently(deps, hostName, { ...known, isDeletedForAll: true }, signal));
    if (waitMs !== undefined) return { recheckMs: waitMs };
  } catch (error) {
    signal.throwIfAborted();
    await reportFailure(deps, stored, describeError(error), signal);
    throw error;
  }
  // The finalizer stays during a move: the source still has a copy, and ends the move once it sees the deletion.
  if (isHandedOver(stored.status?.move)) return undefined;
  const draft = structuredClone(stored);
  draft.metadata.finalizers = finalizers.filter((finalizer) => finalizer !== instanceFinalizer);
  if (!deps.strays.has(hostName) && (await deps.records.listOf(hostName)).length === 0)
    deps.ownReports.expectGone(stored);
  await commitDraft(deps, resource, stored, draft, signal);
  deps.events.record(stored, 'Normal', 'Deleted', `was removed from member ${deps.memberName}`);
  deps.restarts.forget(uid);
  for (const tracker of [deps.drains, deps.liveness, deps.readyProbes]) tracker.forget(hostName);
  return undefined;
}

/** Stops the instance, and keeps its disk. The removal that follows leaves that disk alone. Returns the delay until the next check. */
async function moveToTrash(
  deps: FinalizeInstanceDeps,
  stored: Instance,
  { disk, isDeleted }: InstanceRecord,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { disks, trash } = deps;
  if (
    disk?.isMade === false ||
    (stored.status?.imageDigest === undefined && disk === undefined) ||
    isDeleted === true ||
    !trash.takes(stored)
  )
    return undefined;
  const hostName = hostNameOf(stored);
  const volume = volumeName(hostName, uidOf(stored));
  const waitMs = await removeInstanceKeepDisk(deps, hostName, volume, signal);
  if (waitMs !== undefined) return waitMs;
  await disks.giveUp(volume);
  if (
    disk?.sparePool !== undefined &&
    disks.removeSpare(volume, disk.sparePool, () => undefined) !== undefined
  )
    return diskRecheckMs;
  // The record may be unreadable, or may not have been written on this host yet.
  const pool = disk?.pool ?? (await disks.locate(volume, signal));
  if (pool !== undefined)
    await trash.keepDeleted(
      stored,
      { pool, volume, sizeBytes: disk?.sizeBytes, links: { volumes: disk?.volumes } },
      signal,
    );
  return undefined;
}

async function reportFailure(
  deps: FinalizeInstanceDeps,
  stored: Instance,
  problem: string,
  signal: AbortSignal,
): Promise<void> {
  const message = `cannot be removed from member ${deps.memberName} yet: ${problem}`;
  if (isSameMessage(findCondition(stored.status, 'Ready')?.message, message)) return;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  setAgentCondition(draft, status, 'Ready', { status: 'False', reason: 'Failed', message }, deps.clock.now());
  await commitDraft(deps, resource, stored, draft, signal);
  deps.events.record(stored, 'Warning', 'Failed', message);
}

/**
 * Removes an instance whose deletion the API or an operator has requested. The request is recorded before the
 * first step, so that leftovers can be removed later even if the object or the requester is gone.
 */
export async function removeInstancePermanently(
  deps: RemoveDeps,
  hostName: string,
  known: InstanceRecord,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { records } = deps;
  const id = volumeName(hostName, known.uid);
  const deleted = { ...known, isDeleted: true } as const;
  const isWritten = await putUnlessFull(records, deleted, hostName);
  const waitMs = await removeFromHost(
    deps,
    { hostName, id, isForAll: known.isDeletedForAll === true },
    signal,
  );
  if (waitMs !== undefined) return waitMs;
  // The record remains if the disk's pool is unreachable. Only the record can authorize the removal later, so write it now.
  if (!isWritten && (await records.get(id)) !== undefined) await records.put(deleted, hostName);
  return undefined;
}

/** Returns false on a full disk. This instance may be what fills it, so its removal must go ahead. */
async function putUnlessFull(
  records: InstanceRecords,
  record: InstanceRecord,
  hostName: string,
): Promise<boolean> {
  try {
    await records.put(record, hostName);
    return true;
  } catch (error) {
    if (isDiskFull(error)) return false;
    throw error;
  }
}

/**
 * Removes one instance and its disk, but not another instance with the same name. Returns undefined when done, or the delay
 * until the next check. If the disk's pool is unreachable, the record stays, and the disk is removed when the pool is back.
 */
export async function removeFromHost(
  deps: RemoveDeps,
  { hostName, id, ...scope }: RemovalScope & { readonly hostName: string; readonly id: string },
  signal: AbortSignal,
): Promise<number | undefined> {
  const { disks, records } = deps;
  const waitMs = await removeInstanceKeepDisk(deps, hostName, id, signal);
  if (waitMs !== undefined) return waitMs;
  const record = await records.get(id);
  const disk = record === 'unreadable' ? undefined : record?.disk;
  const pool = disk?.sparePool === undefined ? disk?.pool : undefined;
  const removal = await disks.remove(id, pool, signal, scope);
  if (removal === 'UnderWay') return diskRecheckMs;
  if (removal === 'Done') await records.remove(id);
  return undefined;
}

/** Removes the container or VM, but not its disk. Returns the delay until the next check, or undefined when it is gone. */
export async function removeInstanceKeepDisk(
  { clock, driver, records }: RemoveDeps,
  hostName: string,
  id: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  for (;;) {
    const observed = await driver.observe(hostName, signal);
    const own = (await ownsContainer(records, observed, hostName, id)) ? observed : undefined;
    const { steps, wait } = planRemoval(own, deletionGraceMs, clock.now());
    for (const step of steps) await driver.apply(step, signal);
    if (wait !== undefined && steps.length === 0) return wait.ms;
    if (steps.length === 0) return undefined;
  }
}
