import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { deviceId } from '../../api/instance/device-names.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import {
  findLiveTransferReport,
  findLiveTransferRequest,
  type LiveTransferReport,
  type LiveTransferRequest,
} from '../../api/link/live-transfer.ts';
import { mustStayStopped } from '../../api/placement/evacuation.ts';
import { readLiveLimits } from '../../api/placement/live-move.ts';
import { keyOf } from '../../api/resource.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { uidOf } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import type { PickTools } from '../instance/instance-tools.ts';
import { hostNameOf, volumeName } from '../shared/instance-names.ts';
import {
  resolveInstance,
  type InstanceParts,
  type InstanceReferenceLookup,
} from '../instance/spec/resolve-instance.ts';
import { detachRemovedNics, type DetachNicsDeps } from '../instance/spec/removed-nics.ts';
import { createReferenceLookup } from '../instance/spec/create-reference-lookup.ts';
import { commitReport, type CommitReportDeps } from '../instance/status/commit-report.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import type { OpenLinkedClusterDisk } from '../instance/disk/remote-source.ts';
import type { IncomingMoveJobs } from '../shared/arrivals.ts';
import { evaluateLiveMoveOffer, type LiveMoveOffer } from './evaluate-live-move-offer.ts';
import { deleteVmOfEarlierAttempt, receiveLive, type ReceiveLiveDeps } from './receive-live.ts';
import { shouldRun } from '../../api/instance/should-run.ts';

export type LinkedLiveDeps = CommitReportDeps &
  DetachNicsDeps &
  ReceiveLiveDeps &
  PickTools<'records' | 'wake'> & {
    readonly arrivals: IncomingMoveJobs;
    readonly openLinkedSource: OpenLinkedClusterDisk;
  };

type Said = Omit<LiveTransferReport, 'run'>;

const recheckMs = 500;
const longestMessage = 1_000;

/** Does this member's part of a live move between clusters. Returns undefined if the instance can be reconciled as usual. */
export async function moveLiveOverLink(
  deps: LinkedLiveDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const request = findLiveTransferRequest(stored);
  return (
    request && (request.step === 'Receive' ? receiveFromLink : sendToLink)(deps, stored, request, signal)
  );
}

/**
 * Runs on the source of a live move to another cluster. The target resumes its copy only after this host reports `Ended`,
 * which means that the VM was killed while still paused. Until then, this host may safely resume the VM without asking the
 * target. Returns undefined if the VM should be stopped like any instance with `spec.hold`.
 */
async function sendToLink(
  deps: LinkedLiveDeps,
  stored: Instance,
  { step }: LiveTransferRequest,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { driver } = deps;
  const { hold: run = '' } = stored.spec;
  const name = hostNameOf(stored);
  const { state } = findLiveTransferReport(stored, run) ?? {};
  if (state === 'Ended') return undefined;
  if (step === 'End' && state === 'Offered' && (await driver.memory?.endSent(name, run, signal)) === true)
    return report(deps, stored, { state: 'Ended' }, signal);
  return reconcileOffer(deps, stored, { step, state }, signal);
}

async function reconcileOffer(
  deps: LinkedLiveDeps,
  stored: Instance,
  said: Pick<LiveMoveOffer, 'state' | 'step'>,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { driver } = deps;
  const name = hostNameOf(stored);
  const observed = await driver.observe(name, signal);
  const { isFrozen = false, state } = observed ?? {};
  const world = createReferenceLookup(deps, stored.metadata);
  const { action, failure } = evaluateLiveMoveOffer({
    ...said,
    staysUp: state === 'Running' && !isToStop(stored, world),
    isLeftFrozen: isFrozen && driver.memory?.isLeaving(name) !== true,
  });
  if (action === 'stop') return undefined;
  await detachRemovedNics(deps, stored, observed, signal);
  if (action === 'offer') return report(deps, stored, describeOffer(stored, world), signal);
  if (action === 'goOn' && isFrozen) await thaw(deps, stored, signal);
  return failure === undefined ? { recheckMs } : report(deps, stored, fail(failure), signal);
}

function isToStop(stored: Instance, { isStandby }: InstanceReferenceLookup): boolean {
  return (
    !shouldRun({ ...stored, spec: { ...stored.spec, hold: undefined } }) ||
    mustStayStopped(stored) ||
    isStandby === true
  );
}

function describeOffer(stored: Instance, { getProfile }: InstanceReferenceLookup): Said {
  const { bandwidth, maxPauseMilliseconds } = expandWithExistingProfiles(stored, getProfile).migration ?? {};
  return { state: 'Offered', bandwidth, maxPauseMilliseconds };
}

async function thaw({ driver }: LinkedLiveDeps, stored: Instance, signal: AbortSignal): Promise<void> {
  if (stored.spec.frozen !== true) await driver.apply({ action: 'thaw', name: hostNameOf(stored) }, signal);
}

/** The target of a live move between clusters: receives the VM once, and keeps it frozen until its hold is removed. */
async function receiveFromLink(
  deps: LinkedLiveDeps,
  stored: Instance,
  desired: LiveTransferRequest,
  signal: AbortSignal,
): Promise<WorkResult> {
  const name = hostNameOf(stored);
  const { state } = findLiveTransferReport(stored, stored.spec.hold) ?? {};
  if (state === 'Failed') return {};
  if (state === 'Received') {
    const isThere = (await deps.driver.observe(name, signal))?.state === 'Running';
    return isThere ? {} : report(deps, stored, fail('the VM exited after it arrived'), signal);
  }
  const { kind, message } = await deps.arrivals.ensure(keyOf(stored), {
    id: `${uidOf(stored)} ${stored.spec.hold}`,
    namespace: stored.metadata.namespace ?? '',
    isLast: true,
    isLive: true,
    work: (progress, until) => fetchMachine(deps, { stored, desired, report: progress }, until),
    wake: () => deps.wake(name),
    end: () => Promise.resolve(),
  });
  const states = { working: 'Receiving', done: 'Received', failed: 'Failed' } as const;
  return report(
    deps,
    stored,
    { state: states[kind], message: message && sanitizeAndTruncateLine(message, longestMessage) },
    signal,
  );
}

async function fetchMachine(
  deps: LinkedLiveDeps,
  {
    stored,
    desired,
    report,
  }: { readonly stored: Instance; readonly desired: LiveTransferRequest; readonly report: ReportProgress },
  signal: AbortSignal,
): Promise<void> {
  const { namespace = 'default' } = stored.metadata;
  const { cluster = '', name = '', uid = '' } = desired;
  const hostName = hostNameOf(stored);
  const volume = volumeName(hostName, uidOf(stored));
  await requireExpected(deps, stored, signal);
  const world = createReferenceLookup(deps, stored.metadata);
  const resolution = resolveInstance(stored, world);
  if (resolution.kind === 'blocked') throw new HostError('Unavailable', resolution.message);
  const { parts } = resolution;
  await requireOwnDisk(deps, volume, parts);
  await deleteVmOfEarlierAttempt(deps, hostName, signal);
  const devices = [...expandWithExistingProfiles(stored, world.getProfile).devices.keys()];
  const foreignIds = new Map(
    devices.map((device) => [deviceId(uidOf(stored), device), deviceId(uid, device)]),
  );
  using remote = deps.openLinkedSource(cluster, instances, { namespace, name, uid });
  const source = { open: remote.machine(readLiveLimits()), report, foreignIds };
  await receiveLive(deps, { stored, hostName, volume, parts }, source, signal);
}

/**
 * Queries the API, because the cache may predate an earlier musterd's `Received` report, after which the
 * original was killed.
 */
async function requireExpected(
  { clusterApi }: LinkedLiveDeps,
  { metadata, spec }: Instance,
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace = 'default' } = metadata;
  const current = await clusterApi.get(instances, { namespace, name }, signal);
  if (
    current === undefined ||
    current.spec.hold !== spec.hold ||
    findLiveTransferReport(current, spec.hold)?.state === 'Received'
  )
    throw new HostError('NotSupported', 'it has already arrived, or is no longer expected');
}

async function requireOwnDisk(
  { disks, records }: LinkedLiveDeps,
  volume: string,
  parts: InstanceParts,
): Promise<void> {
  const pool = parts.pool.metadata.name;
  const record = await records.get(volume);
  const isMade = typeof record === 'object' && record.disk?.isMade === true && record.disk.pool === pool;
  if (!isMade || parts.machine === undefined || (await disks.isShared(pool)))
    throw new HostError(
      'NotSupported',
      `a live move requires a virtual machine with its disk in a local pool, so ${pool} must be one`,
    );
}

function fail(message: string): Said {
  return { state: 'Failed', message };
}

async function report(
  deps: LinkedLiveDeps,
  stored: Instance,
  said: Said,
  signal: AbortSignal,
): Promise<WorkResult> {
  const live = { ...said, run: stored.spec.hold ?? '' };
  await commitReport(deps, stored, { ...stored, status: { ...stored.status, live } }, signal);
  return { recheckMs };
}
