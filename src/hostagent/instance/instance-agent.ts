import type { Instance } from '../../api/generated/instance.ts';
import { findLiveRequest } from '../../api/link/live-transfer.ts';
import { isHeldStill } from '../../api/placement/move.ts';
import { instanceFinalizer } from '../../api/names.ts';
import { parseKey } from '../../api/resource.ts';
import { isApiError } from '../../api/api-error.ts';
import { isGivenUp } from '../../api/healing/is-given-up.ts';
import { isUnclaimed } from '../../api/healing/run-lease.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { uidOf, type Reconcile } from '../agent-tools.ts';
import { arrive } from '../move/arrive.ts';
import { awaitsVolumes } from '../move/carried-volumes.ts';
import { giveBack } from '../move/give-back.ts';
import { stopForHandover } from '../move/stop-for-handover.ts';
import { leave } from '../move/leave.ts';
import { receiveFromLink, sendToLink } from '../move/linked-live.ts';
import { settleCopy } from '../move/settle-copy.ts';
import { endStaleNat } from './spec/end-stale-nat.ts';
import { takeUpDisk } from '../move/take-up-disk.ts';
import { findHold } from './start/find-hold.ts';
import type { InstanceAgentDeps } from './instance-agent-deps.ts';
import { lookAfterStrays, lookAfterUnknown } from './strays/look-after-strays.ts';
import { instanceHostName, volumeName } from './names.ts';
import { ownsContainer } from './strays/owns-container.ts';
import type { Pass } from './pass.ts';
import { planWithRestarts } from './plan-with-restarts.ts';
import { assignCloudInitId } from './cloud-init/prepare-seed.ts';
import { prepareDisk } from './disk/prepare-disk.ts';
import { removeDeleted } from './remove-instance.ts';
import { resolveInstance } from './spec/resolve-instance.ts';
import { takeSteps } from './take-steps.ts';
import { reportStatus } from './status/report-status.ts';
import { withHostNodes } from './spec/with-host-nodes.ts';
import { detachRemovedNics } from './spec/removed-nics.ts';
import { worldOf } from './spec/world-of.ts';
import { isHeld } from '../../api/placement/evacuation.ts';
import { findBootEntry } from './start/boot-order.ts';

// Define, start, and one more to see that it stands.
const roundsMax = 3;

/** Makes this host match one instance that is placed on it. */
export function createInstanceAgent(deps: InstanceAgentDeps): Reconcile {
  return async (key, signal) => {
    deps.ownReports.forget(key);
    const stored = deps.informers.instances.get(key);
    const arriving = deps.informers.arriving.get(key);
    if (stored === undefined && isWanted(arriving)) return arrive(deps, arriving, signal);
    if (!isComingLive(stored)) await deps.arrivals.drop(key);
    if (stored === undefined) {
      const leaving = deps.informers.leaving.get(key);
      return leaving === undefined
        ? lookAfterUnknown(deps, parseKey(key), signal)
        : leave(deps, leaving, signal);
    }
    return (stored.metadata.deletionTimestamp === undefined ? keep : remove)(deps, stored, signal);
  };
}

async function keep(
  deps: InstanceAgentDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  // Not even a machine that has moved live is thawed. The claim brings the key back.
  if (isUnclaimed(stored)) return undefined;
  const wait = await takeUpDisk(deps, stored, signal);
  if (wait !== undefined) return wait;
  if (isHeldStill(stored)) return stopForHandover(deps, stored, signal);
  if (awaitsVolumes(deps, stored)) return undefined;
  const desired = findLiveRequest(stored);
  const moveLive = desired?.step === 'Receive' ? receiveFromLink : sendToLink;
  return (
    (await settleCopy(deps, stored, signal)) ??
    (desired && (await moveLive(deps, stored, desired, signal))) ??
    converge(deps, stored, signal)
  );
}

async function remove(
  deps: InstanceAgentDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  // It is deleted because the cluster does without this host, which keeps what it has until a person resets it.
  const own = deps.informers.members.get(deps.memberName)?.metadata;
  if (own?.deletionTimestamp !== undefined && isGivenUp(own)) return undefined;
  if (stored.metadata.finalizers?.includes(instanceFinalizer) !== true) return undefined;
  return (
    (await takeUpDisk(deps, stored, signal)) ??
    (await giveBack(deps, stored, signal)) ??
    removeDeleted(deps, stored, signal)
  );
}

/** From another cluster. */
function isComingLive(instance: Instance | undefined): boolean {
  return isWanted(instance) && findLiveRequest(instance)?.step === 'Receive' && !isHeldStill(instance);
}

function isWanted(instance: Instance | undefined): instance is Instance {
  return instance !== undefined && instance.metadata.deletionTimestamp === undefined;
}

async function converge(deps: InstanceAgentDeps, stored: Instance, signal: AbortSignal): Promise<WorkResult> {
  const { driver } = deps;
  const { name, namespace = 'default' } = stored.metadata;
  const hostName = instanceHostName(namespace, name);
  const world = worldOf(deps, stored.metadata);
  const pass: Pass = {
    stored,
    hostName,
    resolution: await withHostNodes(resolveInstance(stored, world), world.hostAccess),
    hold: findHold(stored, world),
    observed: undefined,
    plan: { steps: [] },
  };
  let failure: unknown;
  try {
    if (await findOwn(deps, pass, signal)) {
      await endStaleNat(deps, pass, world, signal);
      await act(deps, pass, signal);
      if (pass.observed?.state === 'Stopped') await assignCloudInitId(deps, pass, signal);
    }
  } catch (error) {
    signal.throwIfAborted();
    if (isApiError(error)) throw error;
    failure = error;
    // It may be just this look that fails.
    pass.observed = await driver.observe(hostName, signal).catch(() => pass.observed);
  }
  if (await detachRemovedNics(deps, stored, pass.observed, signal))
    pass.observed = await driver.observe(hostName, signal);
  updateBootOrder(deps, pass);
  const recheckMs = await reportStatus(deps, pass, failure, signal);
  // The queue's own backoff decides when a failure is tried again.
  if (failure !== undefined) throw failure as Error;
  return { recheckMs };
}

function updateBootOrder({ bootOrder, informers }: InstanceAgentDeps, pass: Pass): void {
  const entry = isHeld(pass.stored) ? findBootEntry(pass.stored, informers.profiles) : undefined;
  if (entry !== undefined) bootOrder.expect(entry);
  else if (!keepsBootPlace(pass)) bootOrder.note(uidOf(pass.stored), false);
}

/** An instance that will start soon keeps its place in the boot order: after a boot, pools and networks take a moment. */
function keepsBootPlace({ observed, plan, resolution }: Pass): boolean {
  if (observed?.state === 'Running') return false;
  return plan.wait !== undefined || (resolution.kind === 'blocked' && resolution.reason.endsWith('NotReady'));
}

/** Sees what the host has of it. False when another instance has its name here, which the pass then says. */
async function findOwn(deps: InstanceAgentDeps, pass: Pass, signal: AbortSignal): Promise<boolean> {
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
  // Also one that is deleted, and whose disk could not be reached then.
  const hasOthers = strays.has(hostName) || (await records.listOf(hostName)).some((other) => other !== id);
  if (isFree && !hasOthers) return true;
  await lookAfterStrays(deps, hostName, stored, signal);
  if (await look()) return true;
  const message = 'this member has a stray instance with this name: see "muster stray list"';
  pass.resolution = { kind: 'blocked', reason: 'NameTaken', message };
  return false;
}

async function act(deps: InstanceAgentDeps, pass: Pass, signal: AbortSignal): Promise<void> {
  const rootfs = await findRootfs(deps, pass, signal);
  if (pass.progress !== undefined) return;
  // Looked at again after each round: a start that ends at once is seen in the same pass.
  for (let round = 0; round < roundsMax; round += 1) {
    pass.plan = planWithRestarts(deps, pass, rootfs);
    if (pass.plan.steps.length === 0) return;
    if (!(await takeSteps(deps, pass, signal))) return;
    pass.observed = await deps.driver.observe(pass.hostName, signal);
    if (pass.plan.wait !== undefined) return;
  }
}

/** The path of the root file system; undefined when there can be none, which the pass then says. */
async function findRootfs(
  deps: InstanceAgentDeps,
  pass: Pass,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (pass.resolution.kind !== 'resolved') return undefined;
  const prepared = await prepareDisk(deps, pass.stored, pass.hostName, pass.resolution.parts, signal);
  switch (prepared.kind) {
    case 'blocked':
      pass.resolution = prepared;
      return undefined;
    case 'preparing':
      pass.progress = prepared.progress;
      pass.isDiskJustBegun = prepared.isJustBegun === true;
      return undefined;
    case 'ready':
      pass.disk = prepared.disk;
      return prepared.rootfs;
  }
}
