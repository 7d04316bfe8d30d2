import { findCondition } from '../../api/conditions.ts';
import { isStopForced } from '../../api/instance/force-stop.ts';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import { enterPhase, mayEnterPhase } from '../../api/placement/move-phases.ts';
import { findUnchangedSharedPool, type Move } from '../../api/placement/move.ts';
import { servingCondition } from '../../api/report-condition.ts';
import { formatKey } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { setAgentCondition, uidOf } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import type { PickTools, PickInformers } from '../instance/instance-tools.ts';
import type { BootOrder } from '../instance/start/boot-order.ts';
import { commitReport, type CommitReportDeps } from '../instance/status/commit-report.ts';
import { toRecordedInstance, type DiskRecord, type InstanceRecord } from '../storage/instance-records.ts';
import { hostNameOf, instanceHostName, volumeName } from '../shared/instance-names.ts';
import { ownsContainer } from '../instance/strays/owns-container.ts';
import { planTemporaryStop, killedMessage } from '../instance/plan.ts';
import { stopGraceOf } from '../instance/plan-with-restarts.ts';
import { resolveInstance } from '../instance/spec/resolve-instance.ts';
import { buildRestoreRebuildStatus } from '../instance/status/build-restore-rebuild-status.ts';
import { detachRemovedNics, type DetachNicsDeps } from '../instance/spec/removed-nics.ts';
import { createReferenceLookup } from '../instance/spec/create-reference-lookup.ts';
import { areVolumesIdle, isSharedVolumeBusy, requireExclusiveVolumeUse } from './carried-volumes.ts';
import { findDiskAwaitingHandover } from './finish-shared-disk-handover.ts';

export type HandoverDeps = CommitReportDeps &
  DetachNicsDeps &
  PickTools<'clock' | 'disks' | 'records' | 'wake'> &
  PickInformers<'instances'> & { readonly bootOrder: BootOrder };

const recheckMs = 500;
const stopped: InstanceStatus = {
  state: 'Stopped',
  pid: undefined,
  runsWith: undefined,
  startedAt: undefined,
  addresses: undefined,
};

interface Held {
  readonly stored: Instance;
  readonly hostName: string;
  readonly volume: string;
}

interface Progress extends WorkResult {
  readonly changes: InstanceStatus;
}

/** Stops an instance whose disk goes to another member or to another instance, and then releases the disk. */
export async function stopForHandover(
  deps: HandoverDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult> {
  const hostName = hostNameOf(stored);
  const held = { stored, hostName, volume: volumeName(hostName, uidOf(stored)) };
  // Other instances must not wait for this one to start.
  deps.bootOrder.note(uidOf(stored), false);
  const { changes, ...result } = await advance(deps, held, signal).catch((error: unknown): Progress => {
    signal.throwIfAborted();
    const move = stored.status?.move;
    const message = `member ${deps.memberName}: ${describeError(error)}`;
    deps.events.record(stored, 'Warning', 'Failed', message);
    if (move === undefined || !mayEnterPhase('source', move.phase, 'Failed')) throw error;
    return { changes: { move: enterPhase('source', move, 'Failed', message) } };
  });
  await report(deps, stored, changes, signal);
  return result;
}

async function advance(deps: HandoverDeps, held: Held, signal: AbortSignal): Promise<Progress> {
  const move = held.stored.status?.move;
  // Wait until the last live move is finished: a shared disk allows two clients, and that move's source may still be one.
  if ((await findDiskAwaitingHandover(deps, held.stored)) !== undefined) return { changes: {}, recheckMs };
  if (move?.live === true) return letRun(deps, held, move, signal);
  const waitMs = await stop(deps, held, signal);
  if (waitMs !== undefined) return { changes: { state: 'Stopping' }, recheckMs: waitMs };
  // Waits for a running job, such as a snapshot.
  if (deps.disks.isBusy(held.volume)) return { changes: stopped, recheckMs };
  if (move === undefined) return { changes: stopped, ...(await renameRootVolume(deps, held, signal)) };
  if (move.phase !== 'Stopping') return { changes: stopped };
  if (!(await areVolumesIdle(deps, held.stored, signal))) return { changes: stopped, recheckMs };
  return { changes: await release(deps, held, move, signal) };
}

/** In a live move, the VM keeps running until the migration pauses it at the end. A paused VM is not thawed here. */
async function letRun(deps: HandoverDeps, held: Held, move: Move, signal: AbortSignal): Promise<Progress> {
  // This failure cannot race with the handover, because the store accepts only one of the two writes.
  if (held.stored.status?.state === 'Running' && deps.driver.memory?.isOverdue(held.hostName) === true)
    throw new HostError('Unavailable', 'it was not handed over within migration.maxPauseMilliseconds');
  if (move.phase !== 'Stopping') return { changes: {}, recheckMs };
  await requireExclusiveVolumeUse(deps, held.stored, signal);
  return deps.disks.isBusy(held.volume) || isSharedVolumeBusy(deps, held.stored)
    ? { changes: {}, recheckMs }
    : { changes: await release(deps, held, move, signal) };
}

/** Returns undefined once the instance has stopped, and otherwise the delay until the next check. */
async function stop(
  deps: HandoverDeps,
  { stored, hostName, volume }: Held,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { clock, driver, events, records } = deps;
  const observed = await driver.observe(hostName, signal);
  const own = (await ownsContainer(records, observed, hostName, volume)) ? observed : undefined;
  const graceMs = isStopForced(stored)
    ? 0
    : stopGraceOf(resolveInstance(stored, createReferenceLookup(deps, stored.metadata)));
  const { steps, wait } = planTemporaryStop(own, graceMs, clock.now());
  // Removed NICs are detached during the wait, because the stop may take an hour.
  if (steps.length === 0) await detachRemovedNics(deps, stored, own, signal);
  for (const step of steps) {
    await driver.apply(step, signal);
    if (step.action === 'kill') events.record(stored, 'Warning', 'Killed', killedMessage);
  }
  return wait?.ms;
}

/**
 * Records the release before reporting it: from the report on, the target may start the instance, even if this process dies.
 */
async function release(
  deps: HandoverDeps,
  held: Held,
  move: Move,
  signal: AbortSignal,
): Promise<InstanceStatus> {
  const record = await requireRecord(deps, held);
  await deps.records.put(
    { ...record, object: toRecordedInstance(held.stored), move: 'leaving' },
    held.hostName,
  );
  const sharedPool = findUnchangedSharedPool(held.stored);
  if (sharedPool !== undefined && move.live !== true)
    await deps.disks.detach(sharedPool, held.volume, signal);
  const { imageDigest = held.stored.status?.imageDigest } = record.disk;
  return {
    ...(move.live === true ? {} : stopped),
    imageDigest,
    ...buildRestoreRebuildStatus(held.stored, record.disk),
    move: enterPhase('source', move, 'Finishing'),
  };
}

/** Renames the disk to the new instance, which then finds it as if it had just been created. */
async function renameRootVolume(deps: HandoverDeps, held: Held, signal: AbortSignal): Promise<WorkResult> {
  const { disks, informers, records } = deps;
  const { stored, volume } = held;
  const { namespace = 'default' } = stored.metadata;
  const { name = '', uid = '' } = stored.status?.renamedTo ?? {};
  const findRenamed = () => informers.instances.get(formatKey({ namespace, name }));
  const successor = findRenamed();
  if (successor?.metadata.uid !== uid || successor.metadata.deletionTimestamp !== undefined)
    return { recheckMs };
  const { disk } = await requireRecord(deps, held);
  const hostName = instanceHostName(namespace, name);
  const to = volumeName(hostName, uid);
  if ((await disks.find(disk.pool, to, signal)) !== undefined) return {};
  await records.put(
    { uid, object: toRecordedInstance(successor), disk: { ...disk, isMade: false } },
    hostName,
  );
  // No `await` may come between this check and the job: the new instance's deletion waits only for jobs that have begun.
  if (findRenamed() !== successor) return { recheckMs };
  disks.changeSnapshot(
    disk.pool,
    { action: 'renameVolume', volume, to },
    { doing: 'renaming its disk', wake: () => deps.wake(hostName) },
  );
  return { recheckMs };
}

async function requireRecord(
  { records }: HandoverDeps,
  { volume }: Held,
): Promise<InstanceRecord & { readonly disk: DiskRecord }> {
  const record = await records.get(volume);
  if (typeof record === 'object' && record.disk?.isMade === true) return { ...record, disk: record.disk };
  throw new HostError('NotFound', `handing over ${volume}: this member has no record of that disk`);
}

async function report(
  deps: HandoverDeps,
  stored: Instance,
  changes: InstanceStatus,
  signal: AbortSignal,
): Promise<void> {
  const draft = structuredClone(stored);
  const status = Object.assign((draft.status ??= {}), changes);
  const why =
    status.move === undefined
      ? { reason: 'Renaming', message: `is being renamed to ${status.renamedTo?.name ?? ''}` }
      : {
          reason: 'Moving',
          message: `moving ${status.move.live === true ? 'live ' : ''}to member ${status.move.to}`,
        };
  for (const type of status.state === 'Stopped' ? ['Running', 'Ready'] : ['Ready']) {
    setAgentCondition(draft, status, type, { status: 'False', ...why }, deps.clock.now());
  }
  // A VM keeps serving during a live move.
  if (status.state === 'Stopping' && findCondition(status, servingCondition) !== undefined)
    setAgentCondition(draft, status, servingCondition, { status: 'False', ...why }, deps.clock.now());
  await commitReport(deps, stored, draft, signal);
}
