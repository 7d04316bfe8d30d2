import { findCondition, type ConditionText } from '../../../api/conditions.ts';
import { wantsFrozen } from '../../../api/defaults.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { Instance, InstanceStatusAssignedAddress } from '../../../api/generated/instance.ts';
import { formatHeldAddress } from '../../../api/instance/is-address-refused.ts';
import { liveMoveArrivingReason, cannotMoveReason, isHandedOver } from '../../../api/placement/move.ts';
import { recheckStalledMs, servingCondition } from '../../../api/report-condition.ts';
import { isSameMessage } from '../../../api/shown-text.ts';
import {
  mustReportOperationStarted,
  reportDiskReplacement,
  recordDiskReplacementTime,
} from '../../../api/storage/disk-requests.ts';
import { describeError } from '../../../base/describe-error.ts';
import { setAgentCondition } from '../../shared/agent-tools.ts';
import type { DeviceDrivers } from '../../device/attach-device.ts';
import type { NicDriver } from '../../device/nic-driver.ts';
import { isHostError } from '../../exec/host-error.ts';
import { awaitingDiskReleaseMessage } from '../../move/joined-disks.ts';
import { reportFit } from '../../storage/check-fit.ts';
import { describeRawDisk } from '../../storage/raw/raw-device.ts';
import type { InstanceObservation } from '../../instance/driver.ts';
import type { PickTools } from '../../instance/instance-tools.ts';
import type { InstanceReconcileState } from '../../instance/reconcile-state.ts';
import {
  withLifecycle,
  describeWait,
  shouldBeRunning,
  type PlanDeps,
} from '../../instance/plan-with-restarts.ts';
import type { InstanceResolution } from '../../instance/spec/resolve-instance.ts';
import { describePendingChanges, findChanges } from '../../instance/spec/spec-changes.ts';
import { commitReport, type CommitReportDeps } from '../../instance/status/commit-report.ts';
import { missingAddresses, readNics } from '../../instance/status/connectivity.ts';
import { buildRestoreRebuildStatus } from '../../instance/status/build-restore-rebuild-status.ts';
import {
  findFailingReadinessCheck,
  type ReadinessCheckDeps,
} from '../../instance/status/find-failing-readiness-check.ts';
import {
  addressRecheckMs,
  reportInstance,
  writeRunStatus,
  explainEvacuationStop,
  explainLifecycle,
  type InstanceFacts,
} from '../../instance/status/instance-status.ts';
import { recordReadinessEvent, reportHealthProblems } from '../../instance/status/report-health-problems.ts';
import {
  buildServingCondition,
  findRestartForNetwork,
  networkRestartRecheckMs,
} from '../../instance/status/serving.ts';
import { volumeName } from '../../shared/instance-names.ts';
import { uidOf } from '../../shared/agent-tools.ts';

export type ReportStatusDeps = CommitReportDeps &
  PlanDeps &
  ReadinessCheckDeps &
  PickTools<'disks' | 'events' | 'health'> & { readonly devices: Pick<DeviceDrivers, 'nic'> };

const blockedRecheckMs = 2_000;
const hardwareRecheckMs = 3_000;
const progressRecheckMs = 2_000;
const firstProgressMs = 300;

/** Writes the result of a pass to the status, and returns the delay until the next reconcile. */
export async function reportStatus(
  deps: ReportStatusDeps,
  pass: InstanceReconcileState,
  failure: unknown,
  signal: AbortSignal,
): Promise<number> {
  const { clock } = deps;
  const { stored } = pass;
  const verdict = findCondition(stored.status, 'Resolved');
  // Wait until the controllers have validated this generation of the spec. Their write triggers another reconcile.
  if (verdict !== undefined && verdict.observedGeneration !== stored.metadata.generation)
    return blockedRecheckMs;
  // Progress is not reported yet, because a clone finishes faster than the status write would.
  if (pass.isDiskJustBegun === true) return firstProgressMs;
  // A retry must not hide the error of the last attempt.
  if (
    pass.progress !== undefined &&
    findCondition(stored.status, 'Prepared')?.reason === 'Failed' &&
    !mustReportOperationStarted(stored)
  )
    return progressRecheckMs;
  const message = failure === undefined ? undefined : describeError(failure);
  const refusal = verdict?.status === 'False' ? verdict : undefined;
  const gathered = await gatherFacts(deps, pass, message, signal);
  // A copy that does not fit is given up by its Operation, because each retry fills the pool for its other users.
  const isCopying = stored.spec.from?.kind === 'Snapshot' && pass.observed === undefined;
  const facts: InstanceFacts = {
    ...gathered,
    prepared: findRestartForNetwork(stored, gathered, clock.now()) ?? gathered.prepared,
    refusal,
    isFailureLasting: isHostError(failure, 'NotSupported') || (isCopying && isHostError(failure, 'NoSpace')),
  };
  if (message !== undefined && !isTold(stored, message))
    deps.events.record(stored, 'Warning', 'Failed', message);
  const draft = structuredClone(withLifecycle(pass));
  const report = explainLifecycle(draft, explainEvacuationStop(draft, reportInstance(facts)));
  const ready = describeMoving(stored, report.ready);
  const status = (draft.status ??= {});
  status.state = report.state;
  status.livenessFailure = pass.livenessFailure ?? status.livenessFailure;
  writeRunStatus(status, facts);
  status.imageDigest = pass.disk?.imageDigest ?? status.imageDigest;
  if (pass.disk !== undefined)
    Object.assign(status, buildRestoreRebuildStatus(stored, pass.disk), { recovery: undefined });
  status.assignedAddresses = await readAssignedAddresses(deps.devices.nic, pass, clock.now());
  if (pass.disk !== undefined && status.healed?.disk === 'Standby') status.healed.promoted = true;
  if (pass.disk !== undefined && (await deps.disks.isShared(pass.disk.pool)))
    status.sharedPool = pass.disk.pool;
  if (pass.rootfs !== undefined && stored.spec.type === 'virtual-machine')
    status.rawDisk = await describeRawDisk(pass.rootfs);
  const waiting = facts.prepared.isStalled === true ? 'Blocked' : 'Waiting';
  reportDiskReplacement(stored, status, pass.disk, pass.progress === undefined ? waiting : 'Started');
  recordDiskReplacementTime(stored, status, deps.clock.now());
  status.byteProgress =
    pass.progress === undefined ? undefined : deps.disks.findBytes(volumeName(pass.hostName, uidOf(stored)));
  status.awaitsDefinition =
    (facts.prepared.reason === 'Preparing' && pass.progress === undefined) || undefined;
  setAgentCondition(draft, status, 'Prepared', facts.prepared, clock.now());
  setAgentCondition(draft, status, 'Running', report.running, clock.now());
  setAgentCondition(
    draft,
    status,
    servingCondition,
    buildServingCondition(stored, facts, report.running),
    clock.now(),
  );
  setAgentCondition(draft, status, 'Ready', ready, clock.now());
  reportHealthProblems(deps, pass, draft);
  if (pass.rootfs !== undefined) reportFit(deps, draft, pass.disk?.fit);
  pass.stored = await commitReport(deps, stored, draft, signal);
  recordReadinessEvent(deps, stored, pass.stored);
  recordStop(deps, stored, report.state);
  const livenessMs = recordLivenessFailure(deps, pass) ? 0 : (pass.livenessRecheckMs ?? Infinity);
  return Math.min(
    recheckAfter(facts, pass, clock.now()),
    recheckStalledMs(ready, status) ?? Infinity,
    networkRestartRecheckMs(status) ?? Infinity,
    livenessMs,
  );
}

/** Returns whether the status has just got a new failure, which the next pass acts on. */
function recordLivenessFailure(
  { events }: ReportStatusDeps,
  { livenessFailure: failure, stored }: InstanceReconcileState,
): boolean {
  if (failure === undefined || stored.status?.livenessFailure?.startedAt !== failure.startedAt) return false;
  events.record(stored, 'Warning', 'Unhealthy', `${failure.message}; restarting it`);
  return true;
}

function recordStop({ events }: ReportStatusDeps, before: Instance, state: string): void {
  const wasUp = ['Frozen', 'Running', 'Stopping'].includes(before.status?.state ?? '');
  if (wasUp && state === 'Stopped') events.record(before, 'Normal', 'Stopped', 'has stopped');
}

async function gatherFacts(
  deps: ReportStatusDeps,
  pass: InstanceReconcileState,
  failure: string | undefined,
  signal: AbortSignal,
): Promise<InstanceFacts> {
  const { observed, plan } = pass;
  const isUp = observed?.state === 'Running';
  const addresses = isUp ? await deps.driver.readAddresses(pass.hostName, signal) : [];
  const network = { observed, addresses, missing: pass.missing, ...readNics(pass) };
  const hasAddresses = missingAddresses(network).length === 0;
  return {
    wantsRunning: shouldBeRunning(pass),
    hold: pass.hold,
    wantsFrozen: wantsFrozen(pass.stored.spec),
    prepared: describePrepared(pass, failure),
    ...network,
    wait: plan.wait && { reason: plan.wait.reason, message: describeWait(deps, pass) },
    unready: isUp ? await findFailingReadinessCheck(deps, pass, hasAddresses) : undefined,
    failure,
  };
}

function isTold({ status }: Instance, message: string): boolean {
  return status?.conditions?.some((known) => isSameMessage(known.message, message)) ?? false;
}

function recheckAfter(
  facts: InstanceFacts,
  { plan, progress, resolution, stored }: InstanceReconcileState,
  nowMs: number,
): number {
  if (plan.wait !== undefined) return plan.wait.ms;
  if (progress !== undefined) return progressRecheckMs;
  if (resolution.kind === 'blocked') return blockedRecheckMs;
  const followsHost = facts.wantsRunning && resolution.parts.followed !== undefined;
  const { command, port } = resolution.parts.readiness;
  const isPolled = stored.spec.type === 'virtual-machine' || (command ?? port) !== undefined;
  return Math.min(addressRecheckMs(facts, nowMs, isPolled), followsHost ? hardwareRecheckMs : Infinity);
}

/** The reasons that only a user can resolve. No reconcile on this host changes them. */
const reasonsForPeople: ReadonlySet<string> = new Set([
  ...['NameTaken', 'ProtectedFromDeletion', 'ProtectedFromStart', 'RootDiskGone', 'SnapshotNotFound'],
  ...['AddressOutside', 'ImageRequirementNotMet', 'InvalidProxy', 'NotServed', 'WrongContentType'],
]);

function describePrepared(pass: InstanceReconcileState, failure: string | undefined): ConditionText {
  const { resolution, observed, progress, stored, disk } = pass;
  if (resolution.kind === 'blocked') return describeBlocked(resolution, observed, stored);
  if (progress !== undefined) return { status: 'False', reason: 'Preparing', message: progress };
  if (disk?.joined !== undefined)
    return { status: 'True', reason: liveMoveArrivingReason, message: awaitingDiskReleaseMessage };
  if (observed !== undefined)
    return (
      describeStaleInputs(pass) ??
      describeWaiting(observed) ??
      describePool(disk?.pool, resolution.parts.pool.metadata.name, stored.spec.moveToPool)
    );
  return failure === undefined
    ? { status: 'False', reason: 'Preparing', message: '' }
    : { status: 'False', reason: 'Failed', message: failure };
}

function describeBlocked(
  { reason, message }: Extract<InstanceResolution, { kind: 'blocked' }>,
  observed: InstanceObservation | undefined,
  stored: Instance,
): ConditionText {
  const isStalled = reasonsForPeople.has(reason);
  if (observed?.state !== 'Running') return { status: 'False', reason, message, isStalled };
  // If the spec has changed since the instance was prepared, that change has not been applied yet.
  const before = findCondition(stored.status, 'Prepared');
  const isAsWanted = before?.status === 'True' && before.observedGeneration === stored.metadata.generation;
  const status = isAsWanted ? 'True' : 'False';
  return { status, reason, message: `running with its previous configuration: ${message}`, isStalled };
}

/** A missing Secret or ConfigMap blocks only the next start. */
function describeStaleInputs({ inputs, observed }: InstanceReconcileState): ConditionText | undefined {
  if (inputs?.problem === undefined || observed?.state !== 'Running') return undefined;
  const { reason, message } = inputs.problem;
  return {
    status: 'True',
    reason,
    message: `running with its previous values, and cannot start again: ${message}`,
  };
}

/** Reports the changes that the running instance does not have. */
function describeWaiting({ runsWith, spec, state }: InstanceObservation): ConditionText | undefined {
  if (state !== 'Running' || runsWith === undefined || spec === undefined) return undefined;
  const pending = describePendingChanges(findChanges(runsWith, spec));
  return pending && { status: 'True', ...pending };
}

/** A disk stays in the pool where it was created, even if the spec now names another. */
function describePool(actual: string | undefined, named: string, wanted = named): ConditionText {
  if (wanted !== named && wanted !== actual) {
    const message = `spec.moveToPool has no effect, because the root device names pool ${named}; name pool ${wanted} there too, or remove spec.moveToPool`;
    return { status: 'True', reason: 'MoveNeeded', message };
  }
  if (actual === undefined || actual === named) return { status: 'True', reason: 'Prepared', message: '' };
  const message = `its root disk is in pool ${actual}; to move it to pool ${named}, run "muster move NAME --storage ${named}"`;
  return { status: 'True', reason: 'MoveNeeded', message };
}

/** Returns `status.assignedAddresses`. They come from the host's records, because a guest can claim any address. */
async function readAssignedAddresses(
  nicDriver: Pick<NicDriver, 'listAssigned'>,
  { resolution, stored }: Pick<InstanceReconcileState, 'resolution' | 'stored'>,
  nowMs: number,
): Promise<InstanceStatusAssignedAddress[] | undefined> {
  const known = stored.status?.assignedAddresses;
  // The NICs keep their addresses while the spec cannot be resolved.
  if (resolution.kind !== 'resolved') return known;
  const assigned: InstanceStatusAssignedAddress[] = [];
  for (const nic of resolution.parts.devices.filter((device) => device.type === 'nic'))
    for (const ip of await nicDriver.listAssigned(nic)) {
      const address = formatHeldAddress(nic.network.metadata.name, ip);
      assigned.push(
        known?.find((one) => one.address === address) ?? { address, since: formatTimestamp(nowMs) },
      );
    }
  return assigned.length === 0 ? undefined : assigned;
}

/** `Ready` means that the spec is applied, so an instance that was asked to move is not ready until it has arrived. */
function describeMoving({ status }: Instance, ready: ConditionText): ConditionText {
  if (ready.status !== 'True') return ready;
  const move = status?.move;
  if (move?.reason === 'Requested' && !isHandedOver(move))
    return { status: 'False', reason: 'Moving', message: `moving to member ${move.to}` };
  const placed = findCondition(status, 'Placed');
  if (placed?.reason !== cannotMoveReason) return ready;
  return { status: 'False', reason: placed.reason, message: placed.message, isStalled: true };
}
