import type { Instance } from '../../api/generated/instance.ts';
import { uidOf } from '../agent-tools.ts';
import type { DeviceSpec, DeviceTrouble } from '../device/driver.ts';
import type { InstanceStep } from './driver.ts';
import type { Uses, Watches } from './instance-tools.ts';
import type { Pass } from './pass.ts';
import type { PlannedStep } from './plan.ts';
import { prepareStep, type PrepareStepDeps } from './prepare-step.ts';

export type TakeStepsDeps = PrepareStepDeps & Uses<'disks' | 'memberName'> & Watches<'members'>;

/** The live changes of a running instance. They are independent of each other. */
const changes: ReadonlySet<PlannedStep['action']> = new Set(['freeze', 'plug', 'thaw', 'unplug', 'update']);

/**
 * Applies the steps of the pass's plan. Returns false if some were skipped, with the reason in the pass, and
 * throws the first failure. A live change that fails does not block the others.
 */
export async function takeSteps(deps: TakeStepsDeps, pass: Pass, signal: AbortSignal): Promise<boolean> {
  const troubles: DeviceTrouble[] = [];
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

/** Returns the disks that the instance starts to use with this step, by their names in `StartGate`. */
function listDisks({ hostName, resolution }: Pass, planned: PlannedStep): readonly string[] {
  const pathsOf = (device: DeviceSpec): readonly string[] => ('base' in device ? [device.base] : []);
  if (planned.action === 'plug') return pathsOf(planned.device);
  if (planned.action !== 'start' || resolution.kind === 'blocked') return [];
  return [hostName, ...resolution.parts.devices.flatMap(({ spec }) => pathsOf(spec))];
}

async function take(
  { bootOrder, driver, events, informers, memberName }: TakeStepsDeps,
  { observed, stored }: Pass,
  step: InstanceStep,
  signal: AbortSignal,
): Promise<void> {
  await driver.apply(step, signal);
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
  kill: 'did not shut down in time and was killed',
  requestStop: 'was asked to shut down',
  freeze: 'was frozen',
  thaw: 'was resumed',
  update: 'is running with its new limits',
  plug: 'now has device',
  unplug: 'no longer has device',
} as const;

function record(events: TakeStepsDeps['events'], about: Instance, step: InstanceStep): void {
  const { action } = step;
  if (action in reasons) {
    const known = action as keyof typeof reasons; // checked in the line above
    const message = 'device' in step ? `${messages[known]} ${step.device.id}` : messages[known];
    events.record(about, known === 'kill' ? 'Warning' : 'Normal', reasons[known], message);
  }
}
