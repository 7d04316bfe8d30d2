import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../../api/api-error.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import type { HostAccess } from '../../../api/instance/host-access.ts';
import { mustStayStopped } from '../../../api/placement/evacuation.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { uidOf } from '../../shared/agent-tools.ts';
import { findDeviceNodes } from '../../device/find-device-nodes.ts';
import { findDiskAwaitingHandover } from '../../move/finish-shared-disk-handover.ts';
import { awaitingDiskReleaseMessage, withLiveMigratedVolumes } from '../../move/joined-disks.ts';
import { applyPlan, type ApplyPlanDeps } from '../../instance/apply-plan.ts';
import { hasEnvOrFileInputs } from '../../instance/backend/has-inputs.ts';
import { assignCloudInitId, type SeedDeps } from '../../instance/cloud-init/prepare-seed.ts';
import { prepareDisk, type PrepareDiskDeps } from './prepare-disk.ts';
import type { PickTools } from '../../instance/instance-tools.ts';
import {
  type InstanceDriftRepairDeps,
  detachLostDevices,
  enableInstanceDriftRepair,
} from '../../instance/enable-instance-drift-repair.ts';
import { checkLiveness } from '../../instance/liveness/check-liveness.ts';
import { hostNameOf, volumeName } from '../../shared/instance-names.ts';
import type { InstanceReconcileState } from '../../instance/reconcile-state.ts';
import {
  findRestartOperation,
  hasEndedByItself,
  withLifecycle,
  planWithRestarts,
  type PlanDeps,
} from '../../instance/plan-with-restarts.ts';
import type { InstancePlan } from '../../instance/plan.ts';
import { detachRemovedNics, type DetachNicsDeps } from '../../instance/spec/removed-nics.ts';
import {
  resolveInstance,
  listResolvableDevices,
  type InstanceParts,
  type InstanceResolution,
} from '../../instance/spec/resolve-instance.ts';
import { createReferenceLookup } from '../../instance/spec/create-reference-lookup.ts';
import { findBootEntry } from '../../instance/start/boot-order.ts';
import { decideLifecycle } from '../../instance/start/decide-lifecycle.ts';
import { findKeepStoppedReason } from '../../instance/start/find-keep-stopped-reason.ts';
import { reportStatus, type ReportStatusDeps } from './report-status.ts';
import { reconcileStrays, type StrayDeps } from './reconcile-strays.ts';
import { ownsContainer } from '../../instance/strays/owns-container.ts';

export type ConvergeDeps = DetachNicsDeps &
  InputDeps &
  RootDiskDeps &
  ReportStatusDeps &
  StrayDeps &
  ApplyPlanDeps &
  InstanceDriftRepairDeps &
  LifecycleDeps &
  PickTools<'drains' | 'liveness'>;

type RootDiskDeps = Omit<PrepareDiskDeps, 'isDraining'> & PickTools<'drains'>;

interface LifecycleDeps {
  readonly readHostBoot: () => Promise<string>;
}

/**
 * Each step records what it learns in its `InstanceReconcileState`. An error skips the remaining steps, and
 * is reported in the status.
 */
const steps: readonly ((
  deps: ConvergeDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
) => Promise<void> | void)[] = [
  observeInstance,
  updateLifecycle,
  endStaleProxies,
  readInputs,
  prepareRootDisk,
  checkLiveness,
  detachLostDevices,
  planAndApply,
  supplyInputs,
  initializeStoppedDisk,
];

// The limit of rounds in one pass: one to define the instance, one to start it, and one to verify the result.
const roundsMax = 3;
const joinedRecheckMs = 200;

type InputDeps = PickTools<'driver' | 'inputSources'>;

/** Brings the instance on this host to its desired state, and reports its status. */
export async function convergeInstance(
  deps: ConvergeDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult> {
  const { driver } = deps;
  const hostName = hostNameOf(stored);
  const joinedDisk = await findDiskAwaitingHandover(deps, stored);
  const world = withLiveMigratedVolumes(
    createReferenceLookup(deps, stored.metadata),
    joinedDisk?.joined.volumes,
  );
  const pass: InstanceReconcileState = {
    stored,
    hostName,
    world,
    resolution: await withHostNodes(resolveInstance(stored, world), world.hostAccess),
    hold: findKeepStoppedReason(stored, world),
    observed: undefined,
    plan: { steps: [] },
    ...(joinedDisk && { disk: joinedDisk }),
  };
  let failure: unknown;
  try {
    for (const step of steps) await step(deps, pass, signal);
  } catch (error) {
    signal.throwIfAborted();
    if (isApiError(error)) throw error;
    failure = error;
    // The observation itself may be what failed.
    pass.observed = await driver.observe(hostName, signal).catch(() => pass.observed);
  }
  if (await detachRemovedNics(deps, stored, pass.observed, signal))
    pass.observed = await driver.observe(hostName, signal);
  await enableInstanceDriftRepair(deps, pass, signal).catch((error: unknown) => (failure ??= error));
  updateBootOrder(deps, pass);
  const recheckMs = await reportStatus(deps, pass, failure, signal);
  // Rethrown, so that the queue's backoff schedules the retry.
  if (failure !== undefined) throw failure as Error;
  return { recheckMs: joinedDisk === undefined ? recheckMs : Math.min(recheckMs, joinedRecheckMs) };
}

/** Sets `pass.observed`. If an orphaned instance has the same name, blocks the pass, so that later steps do nothing. */
async function observeInstance(
  deps: StrayDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  const { driver, records, strays } = deps;
  const { hostName, stored } = pass;
  const id = volumeName(hostName, uidOf(stored));
  const look = async (): Promise<boolean> => {
    const observed = await driver.observe(hostName, signal);
    const isFree = observed === undefined || (await ownsContainer(records, observed, hostName, id));
    pass.observed = isFree ? observed : undefined;
    return isFree;
  };
  const isFree = await look();
  // This also detects the disk of a deleted instance whose pool could not be reached during the deletion.
  const hasOthers = strays.has(hostName) || (await records.listOf(hostName)).some((other) => other !== id);
  if (isFree && !hasOthers) return;
  await reconcileStrays(deps, hostName, stored, signal);
  if (await look()) return;
  const message = 'this member has a stray instance with this name: see "muster stray list"';
  pass.resolution = { kind: 'blocked', reason: 'NameTaken', message };
}

/** Sets `pass.lifecycle` from the latest observation. */
async function updateLifecycle({ readHostBoot }: LifecycleDeps, pass: InstanceReconcileState): Promise<void> {
  const { hold, observed, stored, world } = pass;
  const state = observed?.state ?? 'Stopped';
  pass.lifecycle = decideLifecycle(withLifecycle(pass), {
    settings: expandWithExistingProfiles(stored, world.getProfile),
    bootId: await readHostBoot(),
    state: hasEndedByItself(observed) ? 'Exited' : state,
    exit: hasEndedByItself(observed)
      ? {
          id: String(observed.startedAtMs),
          ...(observed.exitCode !== undefined && { code: observed.exitCode }),
        }
      : undefined,
    isOnHold: hold !== undefined,
  });
}

/** Sets `pass.rootfs` if the disk is ready, and otherwise its progress or the reason why it is blocked. */
async function prepareRootDisk(
  deps: RootDiskDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  if (pass.resolution.kind !== 'resolved') return;
  // A live-migrated VM keeps running on the disks that it has open. A start or a disk change waits until the
  // source releases them.
  if (pass.disk?.joined !== undefined) {
    if (pass.observed?.state === 'Running') pass.rootfs = pass.disk.joined.rootfs;
    else pass.progress = awaitingDiskReleaseMessage;
    return;
  }
  const isDraining: PrepareDiskDeps['isDraining'] = async (observed) => {
    const wait = await deps.drains.wait(pass.stored, observed);
    if (wait !== undefined) pass.plan = { steps: [], wait };
    return wait !== undefined;
  };
  const prepared = await prepareDisk(
    { ...deps, isDraining },
    pass.stored,
    pass.hostName,
    pass.resolution.parts,
    signal,
  );
  if (prepared.kind === 'blocked') pass.resolution = prepared;
  else if (prepared.kind === 'ready') {
    pass.disk = prepared.disk;
    pass.rootfs = prepared.rootfs;
  } else {
    pass.progress = prepared.progress;
    pass.isDiskJustBegun = prepared.isJustBegun === true;
  }
}

async function planAndApply(
  deps: LifecycleDeps & PlanDeps & ApplyPlanDeps & PickTools<'drains'>,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  if (pass.progress !== undefined) return;
  // Observing after each round detects, within the same pass, an instance that exits right after its start.
  for (let round = 0; round < roundsMax; round += 1) {
    pass.plan = await drainBeforeStop(deps, pass, planWithRestarts(deps, pass, pass.rootfs));
    if (pass.plan.steps.length === 0) return;
    if (!(await applyPlan(deps, pass, signal))) return;
    pass.observed = await deps.driver.observe(pass.hostName, signal);
    await updateLifecycle(deps, pass);
    if (pass.plan.wait !== undefined) return;
  }
}

/** Replaces the steps that stop the instance with a wait, until it is drained. */
async function drainBeforeStop(
  { drains }: PickTools<'drains'>,
  pass: InstanceReconcileState,
  plan: InstancePlan,
): Promise<InstancePlan> {
  const { hostName, observed, stored } = pass;
  const isStopping = plan.steps.some(({ action }) => action === 'requestStop');
  const wait =
    isStopping && findRestartOperation(stored, observed)?.force !== true
      ? await drains.wait(stored, observed)
      : undefined;
  if (wait !== undefined) return { steps: plan.steps.filter(({ action }) => action === 'define'), wait };
  if (!isStopping) drains.forget(hostName, observed);
  return plan;
}

/** Gives a new disk its cloud-init ID if the instance stays stopped. An instance that starts gets the ID with its seed. */
async function initializeStoppedDisk(
  deps: SeedDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  if (pass.observed?.state === 'Stopped') await assignCloudInitId(deps, pass, signal);
}

function updateBootOrder({ bootOrder, informers }: ConvergeDeps, pass: InstanceReconcileState): void {
  const entry = mustStayStopped(pass.stored) ? findBootEntry(pass.stored, informers.profiles) : undefined;
  if (entry !== undefined) bootOrder.expect(entry);
  else if (!keepsBootPlace(pass)) bootOrder.note(uidOf(pass.stored), false);
}

/**
 * Whether the instance will start soon, and so keeps its place in the boot order. After a host boot, pools
 * and networks take a moment.
 */
function keepsBootPlace({ observed, plan, resolution }: InstanceReconcileState): boolean {
  if (observed?.state === 'Running') return false;
  return plan.wait !== undefined || (resolution.kind === 'blocked' && resolution.reason.endsWith('NotReady'));
}

/** Sets `pass.inputs` to the current values of the Secrets and ConfigMaps that the instance references. */
async function readInputs({ inputSources }: InputDeps, pass: InstanceReconcileState): Promise<void> {
  const { observed, resolution, stored, world } = pass;
  // Leave the inputs unchanged while a profile is missing, because the instance would otherwise lose that profile's
  // files.
  if (resolution.kind === 'blocked' && resolution.reason === 'ProfileNotFound') return;
  const inputs = await inputSources.resolve(stored, world.getProfile);
  const known = resolution.kind === 'resolved' ? resolution : resolution.meanwhile;
  if ([known?.parts.inputs, observed?.spec, observed?.runsWith].some(hasEnvOrFileInputs))
    pass.inputs = inputs;
}

/** Gives a running instance the current values, and removes those of a stopped instance from the host. */
async function supplyInputs(
  { driver }: InputDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  const { hostName, inputs, observed } = pass;
  if (observed?.state === 'Stopped') await driver.supply(hostName, undefined, signal);
  if (observed?.state !== 'Running' || inputs === undefined) return;
  await driver.supply(hostName, inputs.values, signal);
  if (observed.spec?.machine !== undefined) pass.observed = await driver.observe(hostName, signal);
}

/** Adds the device nodes of the GPUs and USB devices that this host currently has to the resolution. */
async function withHostNodes(
  resolution: InstanceResolution,
  access: HostAccess,
): Promise<InstanceResolution> {
  const known = resolution.kind === 'resolved' ? resolution.parts : resolution.meanwhile?.parts;
  if (known?.followed === undefined) return resolution;
  const { nodes, trouble } = await findDeviceNodes(known.followed, access);
  const parts: InstanceParts = { ...known, devices: [...known.devices, ...nodes] };
  if (resolution.kind === 'blocked')
    return { ...resolution, meanwhile: { missingDevices: [], ...resolution.meanwhile, parts } };
  if (trouble === undefined) return { kind: 'resolved', parts };
  return { kind: 'blocked', ...trouble, meanwhile: { parts, missingDevices: [] } };
}

/**
 * Removes the outdated proxies that would leak, before any step can fail, because an instance whose spec cannot be applied keeps
 * its devices. A NAT proxy's address may be leased to another instance, and one to loopback lets its clients in as local.
 */
async function endStaleProxies(
  deps: ApplyPlanDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  const { hostName: name, observed, stored, world } = pass;
  const { runsWith, state } = observed ?? {};
  if (state !== 'Running' || runsWith === undefined) return;
  const proxies = runsWith.devices.filter((device) => device.type === 'proxy');
  if (proxies.length === 0) return;
  const sound = listResolvableDevices(stored, world);
  const stale = proxies.filter((proxy) =>
    proxy.natRules === undefined
      ? proxy.isToNic !== true && sound.some((device) => device.id === proxy.id && 'isToNic' in device)
      : !sound.some((device) => isDeepStrictEqual(device, proxy)),
  );
  if (stale.length === 0) return;
  pass.plan = { steps: stale.map((device) => ({ action: 'unplug', name, device })) };
  await applyPlan(deps, pass, signal);
  pass.observed = await deps.driver.observe(name, signal);
}
