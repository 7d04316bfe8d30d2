import assert from 'node:assert/strict';
import { expandPresent } from '../../api/instance/expand-instance.ts';
import { uidOf } from '../agent-tools.ts';
import { attachDevice, isTrouble, type DeviceDrivers } from '../device/attach-device.ts';
import type { Attachment, DeviceTrouble } from '../device/driver.ts';
import { writeTemplates, type TemplateDeps } from '../image/template/write-templates.ts';
import { prepareSeed, type SeedDeps } from './cloud-init/prepare-seed.ts';
import type { InstanceStep } from './driver.ts';
import type { Pass } from './pass.ts';
import type { PlannedStep } from './plan.ts';
import { hasEndedByItself } from './plan-with-restarts.ts';
import type { InstanceParts } from './spec/resolve-instance.ts';
import type { BootOrder } from './start/boot-order.ts';
import { findStartObstacle, type StartObstacleDeps } from './start/start-obstacle.ts';

export type PrepareStepDeps = TemplateDeps &
  SeedDeps &
  StartObstacleDeps & { readonly bootOrder: BootOrder; readonly devices: DeviceDrivers };

/** Prepares a step's attachments and files. Returns undefined if the step must wait, with the reason in `pass.plan`. */
export async function prepareStep(
  deps: PrepareStepDeps,
  pass: Pass,
  planned: PlannedStep,
  signal: AbortSignal,
): Promise<DeviceTrouble | InstanceStep | undefined> {
  const { resolution } = pass;
  if (planned.action === 'plug') {
    const known = resolution.kind === 'blocked' ? (resolution.meanwhile ?? resolution) : resolution;
    if ('reason' in known) return known;
    const device = known.parts.devices.find(({ spec }) => spec.id === planned.device.id);
    assert(device !== undefined, 'attaching a device that was not requested');
    const attachments = await attachDevice(deps.devices, device, signal);
    return isTrouble(attachments) ? attachments : { ...planned, attachments };
  }
  if (planned.action !== 'start') return planned;
  if (resolution.kind === 'blocked') return resolution;
  return prepareStart(deps, pass, planned, resolution.parts, signal);
}

async function prepareStart(
  deps: PrepareStepDeps,
  pass: Pass,
  planned: Extract<PlannedStep, { action: 'start' }>,
  parts: InstanceParts,
  signal: AbortSignal,
): Promise<DeviceTrouble | InstanceStep | undefined> {
  const { devices, isProtectedFromStart } = parts;
  if (isProtectedFromStart) {
    const message = 'security.protectedFromStart prevents it from starting';
    return { reason: 'ProtectedFromStart', message };
  }
  if (pass.inputs?.problem !== undefined) return pass.inputs.problem;
  const waitMs = deps.bootOrder.waitMs(uidOf(pass.stored));
  if (waitMs > 0) {
    pass.plan = { steps: [], wait: { reason: 'Queued', ms: waitMs } };
    return undefined;
  }
  const trouble = await writeTemplates(deps, pass, signal);
  if (trouble !== undefined) return trouble;
  const cloudSeed = await prepareSeed(deps, pass, parts, signal);
  const attachments: Record<string, readonly Attachment[]> = {};
  for (const device of devices) {
    const answer = await attachDevice(deps.devices, device, signal);
    if (isTrouble(answer)) return answer;
    attachments[device.spec.id] = answer;
  }
  const isRestart = hasEndedByItself(pass.observed) && pass.lifecycle?.exit === undefined;
  const obstacle = await findStartObstacle(deps, pass.stored, { isRestart }, signal);
  if (obstacle !== undefined) return obstacle;
  await deps.driver.supply(planned.name, parts.inputs && pass.inputs?.values, signal);
  if (isRestart) deps.events.record(pass.stored, 'Warning', 'Exited', 'exited and is being restarted');
  const { restartPolicy = 'Always' } = expandPresent(pass.stored, pass.world.getProfile).boot;
  return {
    ...planned,
    attachments,
    ...(cloudSeed && { cloudSeed }),
    ...(restartPolicy !== 'Always' && { recordsExit: true }),
  };
}
