import assert from 'node:assert/strict';
import type { Instance } from '../../api/generated/instance.ts';
import { findStartBlocker } from '../../api/instance/start-blocker.ts';
import { uidOf } from '../shared/agent-tools.ts';
import type { DeviceSpec, DeviceProblem, Attachment } from '../device/driver.ts';
import type { InstanceStep } from './driver.ts';
import type { PickTools, PickInformers } from './instance-tools.ts';
import type { InstanceReconcileState } from './reconcile-state.ts';
import { type PlannedStep, killedMessage } from './plan.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { attachDevice, isProblem, type DeviceDrivers } from '../device/attach-device.ts';
import { writeTemplates, type TemplateDeps } from './start/write-templates.ts';
import { prepareSeed, type SeedDeps } from './cloud-init/prepare-seed.ts';
import { hasEndedByItself } from './plan-with-restarts.ts';
import type { InstanceParts } from './spec/resolve-instance.ts';
import type { BootOrder } from './start/boot-order.ts';
import type { RestartPolicy } from './start/restart-policy.ts';
import { findStartObstacle, type StartObstacleDeps } from './start/start-obstacle.ts';
import { type DependencyDeps, findAwaitedDependency } from './start/await-dependencies.ts';

export type ApplyPlanDeps = PrepareStepDeps &
  PickTools<'disks' | 'kept' | 'memberName'> &
  PickInformers<'members'>;

/** The live changes of a running instance. They are independent of each other. */
const changes: ReadonlySet<PlannedStep['action']> = new Set(['freeze', 'plug', 'thaw', 'unplug', 'update']);

type PrepareStepDeps = DependencyDeps &
  TemplateDeps &
  SeedDeps &
  StartObstacleDeps & {
    readonly bootOrder: BootOrder;
    readonly devices: DeviceDrivers;
    readonly restarts: RestartPolicy;
  };

/**
 * Applies the steps of the pass's plan. Returns false if some were skipped, with the reason in the pass, and
 * throws the first failure. A live change that fails does not block the others.
 */
export async function applyPlan(
  deps: ApplyPlanDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<boolean> {
  const troubles: DeviceProblem[] = [];
  const failures: unknown[] = [];
  const failedDevices = new Set<string>();
  for (const planned of pass.plan.steps) {
    const device = 'device' in planned ? planned.device.id : '';
    // The device could not be unplugged, so it cannot be plugged in again with its new settings.
    if (failedDevices.has(device)) continue;
    try {
      const entry = deps.disks.gate.enter(listDisks(pass, planned));
      if ('waitsFor' in entry) {
        troubles.push({ reason: 'DiskBusy', message: `waiting for this to finish: ${entry.waitsFor}` });
        continue;
      }
      using _entry = entry;
      const step = await prepareStep(deps, pass, planned, signal);
      if (step === undefined) return false;
      if ('reason' in step) troubles.push(step);
      else await take(deps, pass, step, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!changes.has(planned.action)) throw error;
      failures.push(error);
      if (device !== '') failedDevices.add(device);
    }
  }
  const [trouble] = troubles;
  if (trouble !== undefined) pass.resolution = { kind: 'blocked', ...trouble };
  if (failures.length > 0) throw failures[0];
  return trouble === undefined;
}

/** Returns the disks that the instance starts to use with this step, by their names in `InstanceStartLock`. */
function listDisks(
  { hostName, resolution }: InstanceReconcileState,
  planned: PlannedStep,
): readonly string[] {
  const pathsOf = (device: DeviceSpec): readonly string[] => ('base' in device ? [device.base] : []);
  if (planned.action === 'plug') return pathsOf(planned.device);
  if (planned.action !== 'start' || resolution.kind === 'blocked') return [];
  return [hostName, ...resolution.parts.devices.flatMap(({ spec }) => pathsOf(spec))];
}

async function take(
  { bootOrder, driver, events, informers, kept, memberName }: ApplyPlanDeps,
  { hostName, observed, stored }: InstanceReconcileState,
  step: InstanceStep,
  signal: AbortSignal,
): Promise<void> {
  if (step.action !== 'define') await kept?.suspend(hostName);
  await driver.apply(step, signal);
  if (step.action === 'plug') kept?.baselinesOf(hostName).set(step.device.id, {});
  if (step.action === 'start') bootOrder.note(uidOf(stored), true);
  if (step.action === 'kill' && observed?.hasCrashed === true)
    events.record(stored, 'Warning', reasons.kill, 'was killed: QEMU could not continue');
  else record(events, stored, step);
  const isMachineStart = step.action === 'start' && stored.spec.type === 'virtual-machine';
  if (isMachineStart && informers.members.get(memberName)?.status?.virtualMachines === 'tcg')
    events.record(
      stored,
      'Warning',
      'Emulated',
      `member ${memberName} has no usable KVM, so the VM runs many times slower`,
    );
}

const reasons = {
  start: 'Started',
  kill: 'Killed',
  requestStop: 'Stopping',
  freeze: 'Frozen',
  thaw: 'Thawed',
  update: 'LimitsChanged',
  plug: 'DeviceAttached',
  unplug: 'DeviceDetached',
} as const;
const messages = {
  start: 'started on this member',
  kill: killedMessage,
  requestStop: 'was asked to shut down',
  freeze: 'was frozen',
  thaw: 'was resumed',
  update: 'is running with its new limits',
  plug: 'now has device',
  unplug: 'no longer has device',
} as const;

function record(events: ApplyPlanDeps['events'], about: Instance, step: InstanceStep): void {
  const { action } = step;
  if (action in reasons) {
    const known = action as keyof typeof reasons; // checked in the line above
    const message = 'device' in step ? `${messages[known]} ${step.device.id}` : messages[known];
    events.record(about, known === 'kill' ? 'Warning' : 'Normal', reasons[known], message);
  }
}

/** Prepares a step's attachments and files. Returns undefined if the step must wait, with the reason in `pass.plan`. */
async function prepareStep(
  deps: PrepareStepDeps,
  pass: InstanceReconcileState,
  planned: PlannedStep,
  signal: AbortSignal,
): Promise<DeviceProblem | InstanceStep | undefined> {
  const { resolution } = pass;
  if (planned.action === 'plug') {
    const known = resolution.kind === 'blocked' ? (resolution.meanwhile ?? resolution) : resolution;
    if ('reason' in known) return known;
    const device = known.parts.devices.find(({ spec }) => spec.id === planned.device.id);
    assert(device !== undefined, 'attaching a device that was not requested');
    const attachments = await attachDevice(deps.devices, device, signal);
    return isProblem(attachments) ? attachments : { ...planned, attachments };
  }
  if (planned.action !== 'start') return planned;
  if (resolution.kind === 'blocked') return resolution;
  return prepareStart(deps, pass, planned, resolution.parts, signal);
}

async function prepareStart(
  deps: PrepareStepDeps,
  pass: InstanceReconcileState,
  planned: Extract<PlannedStep, { action: 'start' }>,
  parts: InstanceParts,
  signal: AbortSignal,
): Promise<DeviceProblem | InstanceStep | undefined> {
  const { devices, isProtectedFromStart } = parts;
  // Its dependencies are awaited below, which a restart after a crash skips.
  const facts = { isProtectedFromStart, problem: pass.inputs?.problem, hasDependency: () => true };
  const blocker = findStartBlocker(pass.stored, facts);
  if (blocker !== undefined) return blocker;
  const waitMs = deps.bootOrder.waitMs(uidOf(pass.stored));
  if (waitMs > 0) {
    pass.plan = { steps: [], wait: { reason: 'Queued', ms: waitMs } };
    return undefined;
  }
  const isRestart = hasEndedByItself(pass.observed) && pass.lifecycle?.exit === undefined;
  // A restart after a crash does not wait, so that a failed dependency cannot keep the instance down.
  const hasCrashed = isRestart && deps.restarts.hasSeenRunning(uidOf(pass.stored));
  const awaited = hasCrashed ? undefined : await findAwaitedDependency(deps, pass.stored, signal);
  if (awaited !== undefined) return awaited;
  const trouble = await writeTemplates(deps, pass, signal);
  if (trouble !== undefined) return trouble;
  const cloudSeed = await prepareSeed(deps, pass, parts, signal);
  const attachments: Record<string, readonly Attachment[]> = {};
  for (const device of devices) {
    const answer = await attachDevice(deps.devices, device, signal);
    if (isProblem(answer)) return answer;
    attachments[device.spec.id] = answer;
  }
  const obstacle = await findStartObstacle(deps, pass.stored, { isRestart }, signal);
  if (obstacle !== undefined) return obstacle;
  await deps.driver.supply(planned.name, parts.inputs && pass.inputs?.values, signal);
  if (isRestart) deps.events.record(pass.stored, 'Warning', 'Exited', 'exited and is being restarted');
  const { restartPolicy = 'Always' } = expandWithExistingProfiles(pass.stored, pass.world.getProfile).boot;
  return {
    ...planned,
    attachments,
    ...(cloudSeed && { cloudSeed }),
    ...((restartPolicy !== 'Always' || pass.stored.spec.ephemeral === true) && { recordsExit: true }),
  };
}
