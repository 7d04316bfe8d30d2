import { findShutdown } from '../../api/cluster/shutdown.ts';
import type { ClusterStatusShutdown } from '../../api/generated/cluster.ts';
import type { MemberStatusShutdown } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { createDeadline } from '../../base/deadline.ts';
import { pause } from '../../runtime/backoff.ts';
import { stopInTime } from '../../runtime/stop-in-time.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import type { AgentInformers } from '../informers.ts';
import { hostNameOf } from '../instance/names.ts';
import { correctStaleReports } from '../instance/status/correct-stale-reports.ts';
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
  for (let hasRun = false; !signal.aborted;) {
    if (findHostStep(informers) !== undefined) {
      await followShutdown(deps, informers, hasRun, signal);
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
    hasRun = true;
  }
}

function findHostStep({ clusters }: Watched): ClusterStatusShutdown | undefined {
  const shutdown = findShutdown(clusters.get(clusterName));
  return shutdown?.state === 'StoppingInstances' ? undefined : shutdown;
}

/** Returns when the shutdown has ended. A process that starts after the last step stands for a host that is back. */
async function followShutdown(
  deps: HostAgentDeps,
  informers: Watched,
  hasRun: boolean,
  signal: AbortSignal,
): Promise<void> {
  const isBack = !hasRun && findHostStep(informers)?.state === 'Down';
  let progress: Progress = isBack ? { state: 'Restarted' } : await closePools(deps, informers, signal);
  deps.onStatusVerified?.();
  do {
    const { request, state } = findHostStep(informers) ?? {};
    if (request === undefined) return;
    if (progress.state === 'PoolsClosed' && state !== 'ClosingPools')
      progress = { state: 'CephStopped', failed: !(await stopCeph(deps)) };
    const reported = informers.members.get(deps.memberName)?.status?.shutdown;
    if (reported?.request !== request || reported.state !== progress.state)
      await report(deps, { request, ...progress }, signal);
  } while (await pause(deps.clock, recheckMs, signal));
}

async function closePools(
  deps: HostAgentDeps,
  { instances }: Watched,
  signal: AbortSignal,
): Promise<Progress> {
  const { host, logger } = deps;
  // The instances that the cluster knows have had their time. The others get their usual grace period.
  const overdue = instances.list().map((one) => [hostNameOf(one), { priority: 0, graceMs: 0 }] as const);
  const areStopped = await stopHostInstances(deps, (orders) => new Map([...orders, ...overdue]));
  await correctStaleReports({ ...deps, driver: host.instances }, instances.list(), signal);
  await announceShutdown({ ...deps, guard: host.guard }).catch((error: unknown) => {
    logger.warn({ err: error }, 'cannot notify the cluster that this stop is planned');
  });
  return { state: 'PoolsClosed', failed: !(await closeSharedPools(deps)) || !areStopped };
}

/** The caller repeats a report that failed. */
async function report(
  { clock, clusterApi, logger, memberName: name }: HostAgentDeps,
  shutdown: MemberStatusShutdown,
  signal: AbortSignal,
): Promise<void> {
  using deadline = createDeadline(clock, reportMs, 'reporting a step of the shutdown', signal);
  await clusterApi
    .mergePatch(members, { name }, { status: { shutdown } }, { subresource: 'status' }, deadline.signal)
    .catch((error: unknown) => logger.debug({ err: error }, 'cannot report a step of the shutdown'));
}
