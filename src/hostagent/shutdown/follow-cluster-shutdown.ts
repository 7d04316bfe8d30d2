import { findShutdown, stoppedByShutdownCondition } from '../../api/cluster/shutdown.ts';
import { findCondition } from '../../api/conditions.ts';
import type { ClusterStatusShutdown } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { MemberStatus, MemberStatusShutdown } from '../../api/generated/member.ts';
import { members, instances } from '../../api/generated/resources.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { clusterName } from '../../api/names.ts';
import { createDeadline } from '../../base/deadline.ts';
import { pause } from '../../runtime/backoff.ts';
import { awaitWithAbortGracePeriod } from '../../runtime/await-with-abort-grace-period.ts';
import { commitDraft, setAgentCondition } from '../shared/agent-tools.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { hostNameOf } from '../shared/instance-names.ts';
import { announceShutdown } from '../agents/lease-agent.ts';
import { awaitFailoverTargets } from './await-failover-targets.ts';
import { closeSharedPools, stopCeph, stopHostInstances } from './shut-down-host.ts';

type Watched = Pick<AgentInformers, 'clusters' | 'instances' | 'members' | 'namespaces'>;
type Progress = Omit<MemberStatusShutdown, 'request'>;

const recheckMs = 200;
const reportMs = 10_000;

const limitMs = 10_000;

/**
 * Runs the agent's loops, except during the last steps of a cluster's shutdown. The loops would open the pools and start
 * Ceph again.
 */
export async function runUnlessClusterShutdown(
  deps: HostAgentDeps,
  informers: Watched,
  runLoops: (until: AbortSignal) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  await reportRestart(deps, informers, signal);
  while (!signal.aborted) {
    if (findHostStep(informers) !== undefined) {
      await followShutdown(deps, informers, signal);
      continue;
    }
    const due = new AbortController();
    const unsubscribe = informers.clusters.subscribe(() => {
      if (findHostStep(informers) !== undefined) due.abort(new Error('the cluster is shutting down'));
    });
    try {
      const work = runLoops(AbortSignal.any([signal, due.signal]));
      await awaitWithAbortGracePeriod(work, { ...deps, part: 'host agent' }, due.signal);
    } finally {
      unsubscribe();
    }
  }
}

function findHostStep({ clusters }: Watched): ClusterStatusShutdown | undefined {
  const shutdown = findShutdown(clusters.get(clusterName));
  return shutdown?.state === 'StoppingInstances' ? undefined : shutdown;
}

/** Reports a start of musterd during a cluster shutdown as the host's return. The leader decides if that ends the shutdown. */
async function reportRestart(
  deps: HostAgentDeps,
  { clusters, members }: Watched,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = deps.clock.monotonicMs() + reportMs;
  do {
    const { request } = findShutdown(clusters.get(clusterName)) ?? {};
    if (request === undefined) return;
    if (members.get(deps.memberName)?.status?.restartedDuring !== request)
      await report(deps, { restartedDuring: request }, signal);
    else if (deps.clock.monotonicMs() >= untilMs) return;
  } while (await pause(deps.clock, recheckMs, signal));
}

/** Returns when the shutdown has ended. */
async function followShutdown(deps: HostAgentDeps, informers: Watched, signal: AbortSignal): Promise<void> {
  let progress = await closePools(deps);
  deps.onStatusVerified?.();
  const armedLinks = await awaitFailoverTargets(deps, informers.namespaces.list(), signal);
  do {
    const { request, state } = findHostStep(informers) ?? {};
    if (request === undefined) return;
    if (progress.state === 'PoolsClosed' && state !== 'ClosingPools')
      progress = { state: 'CephStopped', failed: !(await stopCeph(deps, { isClusterWide: true })) };
    if (!isMemberOffline(informers.members.get(deps.memberName)))
      await reportStopped(deps, informers.instances.list(), signal);
    const reported = informers.members.get(deps.memberName)?.status?.shutdown;
    if (reported?.request !== request || reported.state !== progress.state)
      await report(deps, { shutdown: { request, ...progress, armedLinks } }, signal);
  } while (await pause(deps.clock, recheckMs, signal));
}

async function closePools(deps: HostAgentDeps): Promise<Progress> {
  const { host, logger } = deps;
  // The deadline has passed, so stop orders and long grace periods are ignored. An instance that was never asked to stop, as on a
  // member that was offline until now, still gets the default grace period.
  const areStopped = await stopHostInstances(deps, new Map());
  await announceShutdown({ ...deps, guard: host.guard }).catch((error: unknown) => {
    logger.warn({ err: error }, 'cannot notify the cluster that this stop is planned');
  });
  return { state: 'PoolsClosed', failed: !(await closeSharedPools(deps)) || !areStopped };
}

/** Writes this member's progress to its status. The caller retries a write that failed. */
async function report(
  { clock, clusterApi, logger, memberName: name }: HostAgentDeps,
  status: MemberStatus,
  signal: AbortSignal,
): Promise<void> {
  using deadline = createDeadline(clock, reportMs, 'reporting a step of the shutdown', signal);
  await clusterApi
    .mergePatch(members, { name }, { status }, { subresource: 'status' }, deadline.signal)
    .catch((error: unknown) => logger.debug({ err: error }, 'cannot report a step of the shutdown'));
}

/** A start that is requested during the shutdown waits for an answer too. */
function isReportOutdated(instance: Instance): boolean {
  const { metadata, status } = instance;
  if (status?.pid !== undefined || status?.state === 'Unknown') return true;
  const isAnswered = findCondition(status, 'Running')?.observedGeneration === metadata.generation;
  return status?.state === 'Stopped' && shouldRun(instance) && !isAnswered;
}

/**
 * Reports the instances that stopped after the agent's loops had ended, or while the member counted as offline. Never rejects,
 * because the caller repeats it.
 */
async function reportStopped(
  deps: HostAgentDeps,
  placed: readonly Instance[],
  parent: AbortSignal,
): Promise<void> {
  const stale = placed.filter(isReportOutdated);
  if (stale.length === 0) return;
  using deadline = createDeadline(deps.clock, limitMs, 'reporting the stopped instances', parent);
  try {
    for (const stored of stale) {
      const observed = await deps.host.instances.observe(hostNameOf(stored), deadline.signal);
      if (observed !== undefined && observed.state !== 'Stopped') continue;
      const draft = structuredClone(stored);
      const status = (draft.status ??= {});
      Object.assign(status, {
        state: 'Stopped',
        pid: undefined,
        runsWith: undefined,
        startedAt: undefined,
        addresses: undefined,
      });
      for (const type of ['Running', 'Ready'])
        setAgentCondition(draft, status, type, stoppedByShutdownCondition, deps.clock.now());
      await commitDraft(deps, instances, stored, draft, deadline.signal);
    }
  } catch (error) {
    deps.logger.debug({ err: error }, 'cannot report the stopped instances');
  }
}
