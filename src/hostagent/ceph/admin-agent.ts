import { isDeepStrictEqual } from 'node:util';
import { cephName } from '../../api/storage/ceph.ts';
import type { CephCluster, CephClusterStatusReport } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member } from '../../api/generated/member.ts';
import { cephClusters as resource } from '../../api/generated/resources.ts';
import { describeError } from '../../base/describe-error.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import type { Informer } from '../../runtime/informer.ts';
import { commitStatus, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import { runCephCommand, pathInCephDirectory, type CephTools } from './ceph-tools.ts';
import {
  chooseReplicationLayout,
  hasOsdDaemon,
  listLeavingOsds,
  planPoolDefaults,
  planNoout,
  planPools,
  planCrushRule,
  planScrubs,
  planCephCommands,
  readReplicationLayout,
  type ReplicationLayout,
  type CephCommandArgs,
} from './plan.ts';
import { isOsdSafeToDestroy } from './osds.ts';
import { readState, summarizeCephState, type CephState } from './read-report.ts';

export interface CephAdminDeps extends AgentTools {
  readonly tools: CephTools;
  readonly cephClusters: Informer<CephCluster>;
  readonly cephDisks: Informer<CephDisk>;
  readonly members: Informer<Member>;
}

// The polling interval when idle. It is long because each poll starts Python.
const restingMs = 20_000;
const busyMs = 4_000;
/** The minimum time between scrubs of one placement group. Damage that a repeated scrub does not fix needs an operator. */
const scrubAgainMs = 3_600_000;

/**
 * Runs only on the keeper, the member chosen to administer Ceph: reads Ceph's state, sends commands and reports the result.
 */
export function createCephAdminAgent(deps: CephAdminDeps): Reconcile {
  const { cephClusters, cephDisks, memberName, tools } = deps;
  const scrubbedMs = new Map<string, number>();
  const isScrubDue = (order: CephCommandArgs): boolean => {
    const nowMs = deps.clock.monotonicMs();
    const isDue = nowMs - (scrubbedMs.get(order.join()) ?? -Infinity) > scrubAgainMs;
    if (isDue) scrubbedMs.set(order.join(), nowMs);
    return isDue;
  };
  return async (_key, signal) => {
    const cluster = cephClusters.get(cephName);
    if (cluster?.status?.keeper !== memberName || cluster.status.ending === true) return undefined;
    if (cluster.status.founded !== true && !(await isAccessible(pathInCephDirectory(tools, 'mon'))))
      return { recheckMs: 500 };
    const report = await look({ ...deps, isScrubDue }, cluster, signal);
    const stored = cephClusters.get(cephName);
    if (stored?.status?.keeper !== memberName) return undefined;
    await commitStatus(deps, resource, stored, { report }, signal);
    const isAwaited = ({ metadata, status }: CephDisk): boolean =>
      metadata.deletionTimestamp !== undefined || status?.osd === undefined;
    const isBusy =
      !isDeepStrictEqual(JSON.parse(JSON.stringify(report)), cluster.status.report) ||
      report.data !== 'Clean' ||
      report.quorum?.length !== stored.status.monitors?.length ||
      cephDisks.list().some(isAwaited);
    return { recheckMs: isBusy ? busyMs : restingMs };
  };
}

async function look(
  deps: CephAdminDeps & { readonly isScrubDue: (order: CephCommandArgs) => boolean },
  cluster: CephCluster,
  signal: AbortSignal,
): Promise<CephClusterStatusReport> {
  const { tools, memberName: by } = deps;
  let state: CephState;
  try {
    state = await readState(tools, signal);
  } catch (error) {
    signal.throwIfAborted();
    deps.logger.warn({ err: error }, 'Ceph does not answer');
    const problem = `no quorum of the monitors answers ${by}; if they are permanently lost, see "muster cloud init --anew"`;
    return { ...cluster.status?.report, by, problem };
  }
  const { orders, ownsNoout } = planNoout(cluster, state);
  const report = { by, ...summarizeCephState(state), ...readReplicationLayout(cluster), ownsNoout };
  try {
    await applyChanges(deps, orders, signal);
    // The layout is reconciled first, so that a pool that is created below gets the reported layout.
    Object.assign(report, await reconcileLayout(deps, cluster, state, signal));
    await applyChanges(deps, planCephCommands(cluster, deps.cephDisks.list(), state), signal);
    await purgeEmptied(deps, state, signal);
    await applyChanges(deps, planScrubs(state).filter(deps.isScrubDue), signal);
    return report;
  } catch (error) {
    signal.throwIfAborted();
    return { ...report, refusal: describeError(error) };
  }
}

async function reconcileLayout(
  deps: CephAdminDeps,
  cluster: CephCluster,
  state: CephState,
  signal: AbortSignal,
): Promise<ReplicationLayout | undefined> {
  const before = readReplicationLayout(cluster);
  const layout = chooseReplicationLayout(cluster, deps.cephDisks.list(), state);
  if (layout === undefined || isDeepStrictEqual(layout, before)) return before;
  const lookAgain = (): Promise<CephState> => readState(deps.tools, signal);
  const rule = planCrushRule(layout, state);
  await applyChanges(deps, rule, signal);
  await applyChanges(deps, planPoolDefaults(layout, rule.length === 0 ? state : await lookAgain()), signal);
  // The state is read again, because a pool may have been created in the meantime.
  await applyChanges(deps, planPools(layout, await lookAgain(), before), signal);
  return layout;
}

/**
 * Purges emptied OSDs once their members have stopped them. One that boots during its purge adds itself to the map again,
 * without its UUID, so that no CephDisk would ever remove it.
 */
async function purgeEmptied(deps: CephAdminDeps, state: CephState, signal: AbortSignal): Promise<void> {
  for (const disk of deps.cephDisks.list()) {
    const [osd] = listLeavingOsds([disk], state.osdmap);
    if (osd === undefined) continue;
    const mayRun = (): boolean => osd.isUp || hasOsdDaemon(deps.members.get(disk.spec.member), osd.id);
    // Ceph takes a second to answer, so the members are checked again afterwards.
    if (mayRun() || !(await isOsdSafeToDestroy(deps.tools, osd, signal)) || mayRun()) continue;
    await applyChanges(deps, [['osd', 'purge', `osd.${osd.id}`, '--yes-i-really-mean-it']], signal);
  }
}

async function applyChanges(
  { tools, logger }: CephAdminDeps,
  orders: readonly CephCommandArgs[],
  signal: AbortSignal,
): Promise<void> {
  for (const order of orders) {
    logger.info({ order: order.join(' ') }, 'telling Ceph');
    await runCephCommand(tools, order, signal);
  }
}
