import { deviceId } from '../../api/device-names.ts';
import { isHeld } from '../../api/evacuation.ts';
import { expandPresent } from '../../api/expand-instance.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { readLiveLimits } from '../../api/live-move.ts';
import { findLiveReport, type LiveReport, type LiveWish } from '../../api/live-transfer.ts';
import { keyOf } from '../../api/resource.ts';
import { briefLine } from '../../base/plain-line.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { uidOf } from '../agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import { commitReport } from '../instance/commit-report.ts';
import type { InstanceAgentDeps } from '../instance/instance-agent-deps.ts';
import { instanceHostName, volumeName } from '../instance/names.ts';
import { resolveInstance } from '../instance/resolve-instance.ts';
import { unplugWithdrawnCards } from '../instance/withdrawn-cards.ts';
import { worldOf } from '../instance/world-of.ts';
import type { Tell } from '../jobs.ts';
import { dropEarlierMachine, receiveLive } from './receive-live.ts';

type Said = Omit<LiveReport, 'run'>;

const recheckMs = 500;
const longestMessage = 1_000;

/**
 * The source of a live move to another cluster. Its copy runs only after `Ended`, and that is said only of a machine that was ended
 * before it ran again. So this host may let it go on at any time, and asks nobody. Undefined when it is like any held instance.
 */
export async function sendToLink(
  deps: InstanceAgentDeps,
  stored: Instance,
  { step }: LiveWish,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { driver } = deps;
  const { hold: run = '' } = stored.spec;
  const name = hostNameOf(stored);
  const { state } = findLiveReport(stored, run) ?? {};
  if (state === 'Ended') return undefined;
  if (step === 'End' && state === 'Offered' && (await driver.memory?.endSent(name, run, signal)) === true)
    return tell(deps, stored, { state: 'Ended' }, signal);
  const observed = await driver.observe(name, signal);
  const world = worldOf(deps, stored.metadata);
  const isToStop = stored.spec.running === false || isHeld(stored) || world.isStandby === true;
  if (isToStop || observed?.state !== 'Running')
    return state === 'Failed' ? undefined : tell(deps, stored, fail('it was stopped meanwhile'), signal);
  await unplugWithdrawnCards(deps, stored, observed, signal);
  const isOver =
    state === 'Failed' || step === 'End' || (observed.isFrozen && driver.memory?.isLeaving(name) !== true);
  if (!isOver) {
    const { bandwidth, maxPauseMilliseconds } = expandPresent(stored, world.getProfile).migration ?? {};
    return tell(deps, stored, { state: 'Offered', bandwidth, maxPauseMilliseconds }, signal);
  }
  if (observed.isFrozen && stored.spec.frozen !== true) await driver.apply({ action: 'thaw', name }, signal);
  const late = fail('it has gone on here: it was not taken over within migration.maxPauseMilliseconds');
  return state === 'Failed' ? { recheckMs } : tell(deps, stored, late, signal);
}

/** The target: fetches the machine once, and keeps it frozen until its hold is taken away. */
export async function receiveFromLink(
  deps: InstanceAgentDeps,
  stored: Instance,
  wish: LiveWish,
  signal: AbortSignal,
): Promise<WorkResult> {
  const name = hostNameOf(stored);
  const { state } = findLiveReport(stored, stored.spec.hold) ?? {};
  if (state === 'Failed') return {};
  if (state === 'Received') {
    const isThere = (await deps.driver.observe(name, signal))?.state === 'Running';
    return isThere ? {} : tell(deps, stored, fail('the machine that had arrived has ended'), signal);
  }
  const { kind, message } = await deps.arrivals.ensure(keyOf(stored), {
    ...{ id: `${uidOf(stored)} ${stored.spec.hold}`, isLast: true, isLive: true },
    work: (progress, until) => fetchMachine(deps, { stored, wish, tell: progress }, until),
    wake: () => deps.wake(name),
    end: () => Promise.resolve(),
  });
  const states = { working: 'Receiving', done: 'Received', failed: 'Failed' } as const;
  return tell(
    deps,
    stored,
    { state: states[kind], message: message && briefLine(message, longestMessage) },
    signal,
  );
}

async function fetchMachine(
  deps: InstanceAgentDeps,
  { stored, wish, tell }: { readonly stored: Instance; readonly wish: LiveWish; readonly tell: Tell },
  signal: AbortSignal,
): Promise<void> {
  const { namespace = 'default' } = stored.metadata;
  const { cluster = '', name = '', uid = '' } = wish;
  const hostName = hostNameOf(stored);
  const volume = volumeName(hostName, uidOf(stored));
  // The cache may be older than an earlier musterd's word, on which the original has been ended.
  const current = await deps.clusterApi.get(instances, { namespace, name: stored.metadata.name }, signal);
  if (
    current?.spec.hold !== stored.spec.hold ||
    (current && findLiveReport(current, current.spec.hold)?.state === 'Received')
  )
    throw new HostError('NotSupported', 'it has arrived already, or is no longer expected');
  const world = worldOf(deps, stored.metadata);
  const resolution = resolveInstance(stored, world);
  if (resolution.kind === 'blocked') throw new HostError('Unavailable', resolution.message);
  const { parts } = resolution;
  const [pool, record] = [parts.pool.metadata.name, await deps.records.get(volume)];
  const isMade = typeof record === 'object' && record.disk?.isMade === true && record.disk.pool === pool;
  if (!isMade || parts.machine === undefined || (await deps.disks.isShared(pool)))
    throw new HostError(
      'NotSupported',
      `it is no virtual machine with a disk of its own member in pool ${pool}`,
    );
  await dropEarlierMachine(deps, hostName, signal);
  const devices = [...expandPresent(stored, world.getProfile).devices.keys()];
  const foreignIds = new Map(
    devices.map((device) => [deviceId(uidOf(stored), device), deviceId(uid, device)]),
  );
  using remote = deps.openLinkedSource(cluster, instances, { namespace, name, uid });
  const source = { open: remote.machine(readLiveLimits()), tell, foreignIds };
  await receiveLive(deps, { stored, hostName, volume, parts }, source, signal);
}

function hostNameOf({ metadata: { name, namespace = 'default' } }: Instance): string {
  return instanceHostName(namespace, name);
}

function fail(message: string): Said {
  return { state: 'Failed', message };
}

async function tell(
  deps: InstanceAgentDeps,
  stored: Instance,
  said: Said,
  signal: AbortSignal,
): Promise<WorkResult> {
  const live = { ...said, run: stored.spec.hold ?? '' };
  await commitReport(deps, stored, { ...stored, status: { ...stored.status, live } }, signal);
  return { recheckMs };
}
