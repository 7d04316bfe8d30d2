import { wantsFrozen } from '../../api/defaults.ts';
import { toHostname } from '../../api/formats/lxd-name.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type {
  Instance,
  InstanceStatusLivenessFailure,
  InstanceStatusOperation,
} from '../../api/generated/instance.ts';
import { isStopForced, instanceRunId } from '../../api/instance/force-stop.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { mustStayStopped, isStopStateful } from '../../api/placement/evacuation.ts';
import type { Clock } from '../../base/clock.ts';
import { statelessIfHostBound } from './backend/memory-ties.ts';
import type { InstanceObservation, RuntimeSpec } from './driver.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import { planInstance, type DesiredInstance, type InstancePlan } from './plan.ts';
import type { InstanceParts, InstanceResolution } from './spec/resolve-instance.ts';
import type { LifecycleStatus } from './start/decide-lifecycle.ts';
import type { Restart, RestartPolicy } from './start/restart-policy.ts';
import { predictDiskID } from './status/build-restore-rebuild-status.ts';

export interface PlanDeps {
  readonly clock: Clock;
  readonly restarts: RestartPolicy;
}

interface Looked {
  readonly stored: Instance;
  readonly hostName: string;
  readonly disk?: DiskRecord | undefined;
  readonly resolution: InstanceResolution;
  readonly observed: InstanceObservation | undefined;
  readonly plan: InstancePlan;
  readonly hold?: string | undefined;
  readonly lifecycle?: LifecycleStatus | undefined;
}

// The grace period for an instance whose spec cannot be resolved.
const usualStopGraceMs = 30_000;

/**
 * Plans from the current facts. If the spec cannot be resolved, it uses the stored definition, so the instance
 * can still stop.
 */
export function planWithRestarts(
  { clock, restarts }: PlanDeps,
  { stored, hostName, disk, resolution, observed, hold, lifecycle }: Looked,
  rootfs: string | undefined,
): InstancePlan {
  const isUp = observed?.state === 'Running';
  if (isUp) restarts.noteRunning(observed.uid);
  const spec =
    resolution.kind === 'resolved' && rootfs !== undefined
      ? buildSpec({ stored, hostName, disk, rootfs, parts: resolution.parts })
      : (isUp && buildMeanwhile({ stored, hostName }, resolution, observed)) || observed?.spec;
  if (spec === undefined) return { steps: [] };
  const restart = isUp ? findRestartOperation(stored, observed) : undefined;
  const desired: DesiredInstance = {
    spec: isUp && !mayRefuseStop(stored) ? statelessIfHostBound(spec, observed.runsWith) : spec,
    // An instance with missing dependencies is not started, but keeps running if it already runs.
    isRunning:
      restart === undefined &&
      !(isUp && findLivenessFailure(stored, observed) !== undefined) &&
      shouldBeRunning({ stored, hold, lifecycle }) &&
      (isUp || resolution.kind === 'resolved'),
    isFrozen: wantsFrozen(stored.spec),
    stopGraceMs: isStopForced(stored) || restart?.force === true ? 0 : stopGraceOf(resolution),
    // After an exit that the restart policy does not restart, a start happens only on request, so it has no backoff.
    startNotBeforeMs: lifecycle?.exit
      ? 0
      : (noteExit({ clock, restarts }, stored, observed)?.notBeforeMs ?? 0),
  };
  return planInstance(desired, observed, clock.now());
}

/**
 * Returns the Operation that asks to restart the observed run. It names the run by PID and start time, so it applies only once.
 */
export function findRestartOperation(
  { status }: Instance,
  observed: InstanceObservation | undefined,
): InstanceStatusOperation | undefined {
  const { pid, startedAtMs } = observed ?? {};
  const run = instanceRunId({
    pid,
    startedAt: startedAtMs === undefined ? undefined : formatTimestamp(startedAtMs),
  });
  return status?.operation?.run === run ? status.operation : undefined;
}

/** The failure of the liveness probe that ends, or has ended, the observed run. */
export function findLivenessFailure(
  { status }: Instance,
  observed: InstanceObservation | undefined,
): InstanceStatusLivenessFailure | undefined {
  const failure = status?.livenessFailure;
  return failure?.startedAt === formatTimestamp(observed?.startedAtMs ?? 0) ? failure : undefined;
}

export function withLifecycle({ stored, lifecycle }: Pick<Looked, 'lifecycle' | 'stored'>): Instance {
  return { ...stored, status: { ...stored.status, ...lifecycle } };
}

export function shouldBeRunning({
  stored,
  hold,
  lifecycle,
}: Pick<Looked, 'hold' | 'lifecycle' | 'stored'>): boolean {
  return shouldRun(withLifecycle({ stored, lifecycle })) && !mustStayStopped(stored) && hold === undefined;
}

/** Only a stop that the owner requested may be refused, because an evacuation would otherwise wait forever. */
function mayRefuseStop(stored: Instance): boolean {
  return !shouldRun(stored) && !mustStayStopped(stored) && !isStopForced(stored);
}

/** Returns a status message, without numbers that would change on every reconcile. */
export function describeWait(
  { clock, restarts }: PlanDeps,
  { observed, plan, resolution, stored }: Looked,
): string {
  switch (plan.wait?.reason) {
    case 'BackingOff': {
      const restart = noteExit({ clock, restarts }, stored, observed);
      const until = formatTimestamp(restart?.notBeforeMs ?? clock.now());
      const failure = findLivenessFailure(stored, observed);
      if (failure !== undefined) return `${failure.message}; the next start is at ${until}`;
      return `exited ${restart?.exits ?? 1} times soon after starting (see its log); the next start is at ${until}`;
    }
    case 'Stopping':
      return `was asked to ${observed?.spec?.keepsMemory === true ? 'save its memory' : 'shut down'}; it will be killed after ${stopGraceOf(resolution) / 1_000} s`;
    case 'Draining':
      return plan.wait.message ?? '';
    case 'Queued':
      return 'instances with a higher boot priority start first';
    case 'Changing':
      return 'it is starting or stopping';
    case undefined:
      return '';
  }
}

export function stopGraceOf(resolution: InstanceResolution): number {
  return resolution.kind === 'resolved' ? resolution.parts.stopGraceMs : usualStopGraceMs;
}

/** Whether the instance was started since the host booted, and has stopped without a stop request. */
export function hasEndedByItself(
  observed: InstanceObservation | undefined,
): observed is InstanceObservation & { readonly startedAtMs: number } {
  return (
    observed?.state === 'Stopped' &&
    observed.startedAtMs !== undefined &&
    observed.stopRequestedAtMs === undefined
  );
}

function noteExit(
  { clock, restarts }: PlanDeps,
  stored: Instance,
  observed: InstanceObservation | undefined,
): Restart | undefined {
  if (observed?.state !== 'Stopped' || observed.startedAtMs === undefined) return undefined;
  if (observed.stopRequestedAtMs !== undefined && findLivenessFailure(stored, observed) === undefined)
    return undefined;
  return restarts.noteExit(observed.uid, observed.startedAtMs, clock.now());
}

/** Builds the spec of a running instance whose resolution is blocked. Devices that are not ready stay as they are. */
function buildMeanwhile(
  known: Pick<Looked, 'hostName' | 'stored'>,
  resolution: InstanceResolution,
  { runsWith, spec }: InstanceObservation,
): RuntimeSpec | undefined {
  const meanwhile = resolution.kind === 'blocked' ? resolution.meanwhile : undefined;
  if (meanwhile === undefined || runsWith === undefined || spec === undefined) return undefined;
  const { missingDevices, parts } = meanwhile;
  const wanted = buildSpec({ ...known, rootfs: spec.rootfs, parts });
  const kept = runsWith.devices.filter(({ id }) => missingDevices.includes(id));
  return { ...wanted, devices: [...wanted.devices, ...kept] };
}

interface Described extends Pick<Looked, 'disk' | 'hostName' | 'stored'> {
  readonly rootfs: string;
  readonly parts: InstanceParts;
}

export function buildSpec({ stored, hostName, disk, rootfs, parts }: Described): RuntimeSpec {
  const { metadata, status } = stored;
  const { name, uid = '' } = metadata;
  return {
    name: hostName,
    uid,
    epoch: status?.epoch ?? 0,
    hostname: toHostname(name),
    rootfs,
    environment: parts.environment,
    limits: parts.limits,
    devices: parts.devices.map(({ spec }) => spec),
    ...(parts.machine === undefined ? {} : { machine: parts.machine }),
    ...(parts.machine?.version === undefined
      ? {}
      : { diskId: predictDiskID(stored, disk) + (status?.setBackID ?? '') }),
    ...(isStopStateful(stored) ? { keepsMemory: true } : {}),
    ...(parts.cpuModel === undefined ? {} : { cpuModel: parts.cpuModel }),
    ...(parts.isNesting ? { isNesting: true } : {}),
    ...(parts.isPrivileged ? { isPrivileged: true } : {}),
    ...(parts.idCount === undefined ? {} : { idCount: parts.idCount }),
    ...parts.inputs,
    ...parts.kernel,
    ...(parts.guestData && { hasGuestSocket: true, guestData: parts.guestData }),
    ...(stored.spec.application && { application: stored.spec.application }),
    ...(parts.cloudInit === undefined ? {} : { cloudInit: parts.cloudInit }),
  };
}
