import { findShutdown } from '../../api/cluster/shutdown.ts';
import type { ClusterStatusShutdown } from '../../api/generated/cluster.ts';
import type { MemberStatus, MemberStatusShutdown } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';
import { clusterName } from '../../api/names.ts';
import { createDeadline } from '../../base/deadline.ts';
import { pause } from '../../runtime/backoff.ts';
import { stopInTime } from '../../runtime/stop-in-time.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import type { AgentInformers } from '../informers.ts';
import { reportStopped } from './report-stopped.ts';
import { announceShutdown } from '../lease/lease-agent.ts';
import { closeSharedPools, stopCeph, stopHostInstances } from './shut-down-host.ts';

type Watched = Pick<AgentInformers, 'clusters' | 'instances' | 'members'>;
type Progress = Omit<MemberStatusShutdown, 'request'>;

const recheckMs = 200;
const reportMs = 10_000;

/**
 * Runs the agent's loops, except during the last steps of a cluster's shutdown. The loops would open the pools and start
 * Ceph again.
 */
export async function runBetweenShutdowns(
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
      await stopInTime(work, { ...deps, part: 'host agent' }, due.signal);
    } finally {
      unsubscribe();
    }
  }
}

function findHostStep({ clusters }: Watched): ClusterStatusShutdown | undefined {
  const shutdown = findShutdown(clusters.get(clusterName));
  return shutdown?.state === 'StoppingInstances' ? undefined : shutdown;
}

/** A process that starts during a shutdown stands for a host that is back. The leader decides whether that ends the shutdown. */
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
  do {
    const { request, state } = findHostStep(informers) ?? {};
    if (request === undefined) return;
    if (progress.state === 'PoolsClosed' && state !== 'ClosingPools')
      progress = { state: 'CephStopped', failed: !(await stopCeph(deps)) };
    if (!isUnheard(informers.members.get(deps.memberName)))
      await reportStopped(deps, informers.instances.list(), signal);
    const reported = informers.members.get(deps.memberName)?.status?.shutdown;
    if (reported?.request !== request || reported.state !== progress.state)
      await report(deps, { shutdown: { request, ...progress } }, signal);
  } while (await pause(deps.clock, recheckMs, signal));
}

async function closePools(deps: HostAgentDeps): Promise<Progress> {
  const { host, logger } = deps;
  // The time is up, so orders and long grace periods no longer count. An instance that was never asked, as on a member that was
  // offline until now, still gets the default grace period.
  const areStopped = await stopHostInstances(deps, new Map());
  await announceShutdown({ ...deps, guard: host.guard }).catch((error: unknown) => {
    logger.warn({ err: error }, 'cannot notify the cluster that this stop is planned');
  });
  return { state: 'PoolsClosed', failed: !(await closeSharedPools(deps)) || !areStopped };
}

/** The caller repeats a report that failed. */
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
