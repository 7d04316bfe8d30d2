import { isDeepStrictEqual } from 'node:util';
import type { DeviceSpec } from '../device/driver.ts';
import type { InstanceObservation, RuntimeSpec, InstanceStep } from './driver.ts';
import { findChanges } from './spec/spec-changes.ts';

export interface DesiredInstance {
  readonly spec: RuntimeSpec;
  readonly isRunning: boolean;
  /** Applies only to a running instance. */
  readonly isFrozen: boolean;
  /** How long the instance may take to shut down before it is killed. */
  readonly stopGraceMs: number;
  /** The earliest time of the next start; see `restart-policy.ts`. */
  readonly startNotBeforeMs: number;
}

export interface InstancePlan<Step extends PlannedStep = PlannedStep> {
  readonly steps: readonly Step[];
  /** What to wait for after the steps, before reconciling again. */
  readonly wait?: { readonly reason: InstanceWait; readonly ms: number; readonly message?: string };
}

/** A driver step without its attachments, which the caller prepares when it applies the step. */
export type PlannedStep =
  | Exclude<InstanceStep, { readonly action: 'plug' | 'start' }>
  | { readonly action: 'plug'; readonly name: string; readonly device: DeviceSpec }
  | { readonly action: 'start'; readonly name: string };

type EndingStep = Extract<InstanceStep, { readonly action: 'delete' | 'kill' | 'requestStop' }>;

export type InstanceWait = 'BackingOff' | 'Changing' | 'Draining' | 'Queued' | 'Stopping';

export const killedMessage = 'did not shut down in time and was killed; boot.stopSeconds sets that time';

// The supervisor's cleanup, or a reboot, takes a few hundred milliseconds.
const changingRecheckMs = 200;
const stoppingRecheckMs = 500;

/** `observed` must be this same instance, or one that has lost its state. */
export function planInstance(
  desired: DesiredInstance,
  observed: InstanceObservation | undefined,
  nowMs: number,
): InstancePlan {
  const { spec } = desired;
  const define: readonly PlannedStep[] = isDefined(spec, observed) ? [] : [{ action: 'define', spec }];
  const { steps, ...rest } = planRunState(desired, observed, nowMs);
  return { steps: [...define, ...steps], ...rest };
}

function planRunState(
  desired: DesiredInstance,
  observed: InstanceObservation | undefined,
  nowMs: number,
): InstancePlan {
  const { spec, isRunning, stopGraceMs, startNotBeforeMs } = desired;
  if (observed?.state === 'Changing') return changing([]);
  if (observed?.state === 'Running') {
    if (observed.hasCrashed === true) return planStop(observed, 0, nowMs);
    // A requested stop is completed even if the instance is wanted again. It starts afterwards.
    const staysUp = isRunning && observed.stopRequestedAtMs === undefined;
    return staysUp ? { steps: planChanges(desired, observed) } : planShutdown(observed, stopGraceMs, nowMs);
  }
  if (!isRunning) return { steps: [] };
  const waitMs = startNotBeforeMs - nowMs;
  if (waitMs > 0) return { steps: [], wait: { reason: 'BackingOff', ms: waitMs } };
  return { steps: [{ action: 'start', name: spec.name }] };
}

/** Requests a stop even without a grace period, because the exit would otherwise be mistaken for a crash. */
function planShutdown(
  observed: InstanceObservation,
  graceMs: number,
  nowMs: number,
): InstancePlan<EndingStep> {
  const plan = planStop(observed, graceMs, nowMs);
  if (graceMs > 0 || observed.stopRequestedAtMs !== undefined) return plan;
  return { ...plan, steps: [{ action: 'requestStop', name: observed.name }, ...plan.steps] };
}

/** Plans the changes that can be applied to a running instance. */
function planChanges(
  { spec, isFrozen }: DesiredInstance,
  observed: InstanceObservation,
): readonly PlannedStep[] {
  const { name } = spec;
  const { hasOtherLimits, plugged, unplugged } = findChanges(observed.runsWith ?? spec, spec);
  return [
    ...(observed.isFrozen === isFrozen ? [] : [{ action: isFrozen ? 'freeze' : 'thaw', name } as const]),
    ...(hasOtherLimits ? [{ action: 'update', name } as const] : []),
    ...unplugged.map((device) => ({ action: 'unplug', name, device }) as const),
    ...plugged.map((device) => ({ action: 'plug', name, device }) as const),
  ];
}

/** Stops and deletes the instance over several reconciles. An empty plan without a wait means that it is gone. */
export function planRemoval(
  observed: InstanceObservation | undefined,
  stopGraceMs: number,
  nowMs: number,
): InstancePlan<EndingStep> {
  if (observed?.state === 'Stopped') return { steps: [{ action: 'delete', name: observed.name }] };
  return planInstanceStop(observed, stopGraceMs, nowMs);
}

/** Stops the instance over several reconciles. A plan without a wait means that it is not running. */
export function planInstanceStop(
  observed: InstanceObservation | undefined,
  stopGraceMs: number,
  nowMs: number,
): InstancePlan<EndingStep> {
  if (observed?.state === 'Changing') return changing([]);
  return observed?.state === 'Running' ? planStop(observed, stopGraceMs, nowMs) : { steps: [] };
}

/** Like `planInstanceStop`, for an instance that may start here again. It requests a stop, so that the exit is not mistaken for a crash. */
export function planTemporaryStop(
  observed: InstanceObservation | undefined,
  stopGraceMs: number,
  nowMs: number,
): InstancePlan<EndingStep> {
  return observed?.state === 'Running'
    ? planShutdown(observed, stopGraceMs, nowMs)
    : planInstanceStop(observed, stopGraceMs, nowMs);
}

function planStop(observed: InstanceObservation, graceMs: number, nowMs: number): InstancePlan<EndingStep> {
  const { name, stopRequestedAtMs } = observed;
  const wait = { reason: 'Stopping', ms: stoppingRecheckMs } as const;
  // An instance without stored state gets no grace period, because the time of the request cannot be recorded.
  const allowedMs = observed.spec === undefined || observed.hasCrashed === true ? 0 : graceMs;
  const dueMs = (stopRequestedAtMs ?? nowMs) + allowedMs;
  // If far more than the grace period remains, the clock has been set back, possibly by years.
  const leftMs = dueMs - nowMs > 2 * allowedMs ? 0 : dueMs - nowMs;
  if (leftMs <= 0) return changing([{ action: 'kill', name }]);
  if (stopRequestedAtMs === undefined) return { steps: [{ action: 'requestStop', name }], wait };
  return { steps: [], wait: { ...wait, ms: Math.min(leftMs, stoppingRecheckMs) } };
}

function changing<Step extends PlannedStep>(steps: readonly Step[]): InstancePlan<Step> {
  return { steps, wait: { reason: 'Changing', ms: changingRecheckMs } };
}

function isDefined(spec: RuntimeSpec, observed: InstanceObservation | undefined): boolean {
  return observed !== undefined && isDeepStrictEqual(observed.spec, spec);
}
