import { ignoreReasons } from '../../api/api-error.ts';
import { findCondition } from '../../api/conditions.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { placementGroups } from '../../api/generated/resources.ts';
import {
  cannotRepairReason,
  findViolationStart,
  repairRequestAnnotation,
  repairWaitingReason,
  satisfiedCondition,
  violatedReason,
} from '../../api/placement/group-repair.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyOf } from '../../api/resource.ts';
import { reviewMaintenance } from '../../workflows/review-maintenance.ts';
import { watchListUntil, watchUntil } from '../../runtime/watch-until.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteWorkContinuesOnInterrupt } from '../shared/interrupt-note.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { printPlan } from './maintenance.ts';

const reportMs = 30_000;
/** How long each reason of `Satisfied` may last before the repair counts as failed. The cluster may not have seen the request yet. */
const patienceMs: Readonly<Record<string, number>> = {
  [cannotRepairReason]: 3_000,
  [violatedReason]: reportMs,
  [repairWaitingReason]: 120_000,
};

export async function balanceCluster(
  connection: ClusterConnection,
  { repair = false }: { readonly repair?: boolean },
): Promise<void> {
  const plan = await reviewMaintenance(connection, { action: 'Rebalance' });
  const { instances = [], obstacles = [] } = plan;
  const { lastTransitionTime = '', message = '' } = findCondition(plan, readyCondition) ?? {};
  if (instances.length > 0 || obstacles.length === 0) printPlan(plan);
  if (repair) await repairGroups(connection, lastTransitionTime);
  else for (const line of [...obstacles, message]) console.error(line);
}

/** `reviewedAt` stands for the time of the request, because it is from the cluster's clock. */
async function repairGroups(connection: ClusterConnection, reviewedAt: string): Promise<void> {
  const groups = await listViolatedGroups(connection);
  if (groups.length === 0) console.error('No placement group is violated.');
  using _ = noteWorkContinuesOnInterrupt(
    'the repair',
    `kubectl annotate placementgroups --all -A ${repairRequestAnnotation}-`,
  );
  const failures: string[] = [];
  for (const group of groups) {
    const startedAt = findViolationStart(group) ?? '';
    await setRequest(connection, group, startedAt > reviewedAt ? startedAt : reviewedAt);
    const failure = await followRepair(connection, group);
    // A request that stayed would move instances at some later time, when nobody expects it.
    await setRequest(connection, group, null);
    if (failure === undefined) console.error(`Placement group ${keyOf(group)} is satisfied.`);
    else failures.push(`placement group ${keyOf(group)} is still violated: ${failure}`);
  }
  if (failures.length > 0) throw new Error(failures.join('\n'));
}

/** Waits for the reports on edits that were just made. */
function listViolatedGroups(connection: ClusterConnection): Promise<readonly PlacementGroup[]> {
  const startMs = performance.now();
  return watchListUntil(connection, placementGroups, {}, (all) => {
    const groups = all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const unreported = groups.find(
      ({ metadata, status }) =>
        findCondition(status, satisfiedCondition)?.observedGeneration !== metadata.generation,
    );
    if (unreported === undefined) return groups.filter((group) => findViolationStart(group) !== undefined);
    if (performance.now() - startMs < reportMs) return undefined;
    throw new Error(
      `the cluster has not reported on placement group ${keyOf(unreported)}; is its leader upgraded?`,
    );
  });
}

async function setRequest(
  { clusterApi, signal }: ClusterConnection,
  { metadata }: PlacementGroup,
  request: string | null,
): Promise<void> {
  const patch = { metadata: { annotations: { [repairRequestAnnotation]: request } } };
  await clusterApi.mergePatch(placementGroups, metadata, patch, {}, signal).catch(ignoreReasons('NotFound'));
}

/** Returns why the violation remains, if it does. */
async function followRepair(
  connection: ClusterConnection,
  group: PlacementGroup,
): Promise<string | undefined> {
  using line = openProgressLine();
  let last = { message: '', sinceMs: 0 };
  const { failure } = await watchUntil<PlacementGroup, { failure?: string }>(
    connection,
    placementGroups,
    group.metadata,
    (seen) => {
      if (seen === undefined || findViolationStart(seen) === undefined) return {};
      const { reason = '', message = '' } = findCondition(seen.status, satisfiedCondition) ?? {};
      if (message !== last.message) last = { message, sinceMs: performance.now() };
      if (performance.now() - last.sinceMs > (patienceMs[reason] ?? Infinity)) return { failure: message };
      if (reason !== violatedReason && reason !== cannotRepairReason)
        line.show(`${keyOf(group)}: ${message}`);
      return undefined;
    },
  );
  return failure;
}
