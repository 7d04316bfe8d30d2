import type { Instance } from '../../../api/generated/instance.ts';
import { isForceRemoved } from '../../../api/healing/is-given-up.ts';
import { isRunLeaseUnclaimed } from '../../../api/healing/run-lease.ts';
import { findLiveTransferRequest } from '../../../api/link/live-transfer.ts';
import { defaultNamespace, instanceFinalizer } from '../../../api/names.ts';
import { isHeldForHandover } from '../../../api/placement/move.ts';
import { parseKey } from '../../../api/resource.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { setAgentCondition, uidOf, type Reconcile } from '../../shared/agent-tools.ts';
import { reconcileIncomingMove, type IncomingMoveDeps } from '../../move/incoming-move.ts';
import { awaitsVolumes } from '../../move/carried-volumes.ts';
import {
  finishSharedDiskHandover,
  type SharedDiskHandoverDeps,
} from '../../move/finish-shared-disk-handover.ts';
import { revertDiskRename, type RevertRenameDeps } from '../../move/revert-disk-rename.ts';
import { finishMoveOnSource } from './leave.ts';
import { moveLiveOverLink, type LinkedLiveDeps } from '../../move/linked-live.ts';
import { promoteCopyToRootDisk } from '../../move/promote-copy-to-root-disk.ts';
import { stopForHandover, type HandoverDeps } from '../../move/stop-for-handover.ts';
import { takeOverDisk, type TakeOverDiskDeps } from '../../move/take-over-disk.ts';
import { convergeInstance, type ConvergeDeps } from './converge.ts';
import { type SwapRootDeps, swapRootDisk } from './swap-root-disk.ts';
import type { PickInformers, PickTools } from '../../instance/instance-tools.ts';
import { instanceHostName, hostNameOf } from '../../shared/instance-names.ts';
import { finalizeDeletedInstance, type FinalizeInstanceDeps } from '../../erasure/remove-instance.ts';
import { commitReport, type CommitReportDeps } from '../../instance/status/commit-report.ts';
import { failedProbesOf } from '../../instance/status/run-probe.ts';
import { reconcileUnknownInstance } from './reconcile-strays.ts';

type InstanceAgentDeps = IncomingMoveDeps &
  ConvergeDeps &
  DrainInstanceDeps &
  SharedDiskHandoverDeps &
  RevertRenameDeps &
  HandoverDeps &
  LinkedLiveDeps &
  FinalizeInstanceDeps &
  SwapRootDeps &
  TakeOverDiskDeps &
  PickInformers<'arriving' | 'leaving'>;

/** Returns undefined to go on to the next step, or a result to end this reconcile. */
type Step = (
  deps: InstanceAgentDeps,
  stored: Instance,
  signal: AbortSignal,
) => Promise<WorkResult | undefined> | WorkResult | undefined;

/** Ends the reconcile until an object changes. */
const wait: WorkResult = {};

/** The steps for an instance that is placed on this member. Most reconciles do nothing before the last step. */
const placedSteps: readonly Step[] = [
  // Nothing runs until this member has claimed the instance's run lease. Not even a live-migrated VM is thawed.
  (_deps, stored) => (isRunLeaseUnclaimed(stored) ? wait : undefined),
  takeOverDisk,
  swapRootDisk,
  finishSharedDiskHandover,
  (deps, stored, signal) =>
    isHeldForHandover(stored) && stored.status?.move?.live !== true
      ? drainInstance(deps, stored, signal)
      : undefined,
  (deps, stored, signal) => (isHeldForHandover(stored) ? stopForHandover(deps, stored, signal) : undefined),
  (deps, stored) => (awaitsVolumes(deps, stored) ? wait : undefined),
  promoteCopyToRootDisk,
  moveLiveOverLink,
  convergeInstance,
];

const deletionSteps: readonly Step[] = [
  (deps, stored) => (mayRemove(deps, stored) ? undefined : wait),
  drainInstance,
  takeOverDisk,
  swapRootDisk,
  revertDiskRename,
  finalizeDeletedInstance,
];

type DrainInstanceDeps = CommitReportDeps & PickTools<'clock' | 'drains' | 'driver'>;

/** Reconciles one instance that is placed on this member. */
export function createInstanceAgent(deps: InstanceAgentDeps): Reconcile {
  return async (key, signal) => {
    deps.ownReports.forget(key);
    const stored = deps.informers.instances.get(key);
    const arriving = deps.informers.arriving.get(key);
    if (stored === undefined && isWanted(arriving)) return reconcileIncomingMove(deps, arriving, signal);
    if (!isWanted(stored)) await forgetRun(deps, key);
    if (!isComingLive(stored)) await deps.arrivals.drop(key);
    if (stored === undefined) {
      deps.inputSources.release(key);
      forgetProbesAndDrain(deps, key);
      const leaving = deps.informers.leaving.get(key);
      return leaving === undefined
        ? reconcileUnknownInstance(deps, parseKey(key), signal)
        : finishMoveOnSource(deps, leaving, signal);
    }
    for (const step of stored.metadata.deletionTimestamp === undefined ? placedSteps : deletionSteps) {
      const result = await step(deps, stored, signal);
      if (result !== undefined) return result;
    }
    return undefined;
  };
}

/** A later instance of the same name must inherit nothing. */
async function forgetRun({ driver, kept }: InstanceAgentDeps, key: string): Promise<void> {
  const { namespace = defaultNamespace, name } = parseKey(key);
  failedProbesOf(driver).delete(instanceHostName(namespace, name));
  await kept?.release(instanceHostName(namespace, name));
}

/** Discards the probe and drain state of an instance that was deleted or has moved away. */
function forgetProbesAndDrain({ drains, health, liveness }: InstanceAgentDeps, key: string): void {
  const { namespace = defaultNamespace, name } = parseKey(key);
  for (const tracker of [drains, health, liveness]) tracker.forget(instanceHostName(namespace, name));
}

function mayRemove({ informers, memberName }: InstanceAgentDeps, { metadata }: Instance): boolean {
  // A member that is removed by force keeps its data until an administrator resets it.
  const own = informers.members.get(memberName)?.metadata;
  if (own?.deletionTimestamp !== undefined && isForceRemoved(own)) return false;
  return metadata.finalizers?.includes(instanceFinalizer) === true;
}

/** Whether the instance is being live-migrated here from another cluster. */
function isComingLive(instance: Instance | undefined): boolean {
  return (
    isWanted(instance) &&
    findLiveTransferRequest(instance)?.step === 'Receive' &&
    !isHeldForHandover(instance)
  );
}

function isWanted(instance: Instance | undefined): instance is Instance {
  return instance !== undefined && instance.metadata.deletionTimestamp === undefined;
}

/** The step before a deletion or a handover. Returns undefined once the instance may stop, and reports the wait until then. */
async function drainInstance(
  deps: DrainInstanceDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clock, drains, driver } = deps;
  if (!drains.concerns(stored)) return undefined;
  // An error is ignored here, because the next step also observes the instance, and reports the error.
  const observed = await driver.observe(hostNameOf(stored), signal).catch(() => undefined);
  const wait = observed?.uid === uidOf(stored) ? await drains.wait(stored, observed) : undefined;
  if (wait === undefined) return undefined;
  const { reason, message, ms } = wait;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  status.state = 'Stopping';
  setAgentCondition(draft, status, 'Running', { status: 'True', reason, message }, clock.now());
  // During a deletion, the controller writes Ready.
  if (stored.metadata.deletionTimestamp === undefined)
    setAgentCondition(draft, status, 'Ready', { status: 'False', reason, message }, clock.now());
  await commitReport(deps, stored, draft, signal);
  return { recheckMs: ms };
}
