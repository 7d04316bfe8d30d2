import { findCondition } from '../../api/conditions.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { placementGroups } from '../../api/generated/resources.ts';
import {
  cannotRepairReason,
  findViolationStart,
  repairRequestAnnotation,
  satisfiedCondition,
} from '../../api/placement/group-repair.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyOf } from '../../api/resource.ts';
import { reviewMaintenance } from '../../runtime/review-maintenance.ts';
import { watchListUntil, watchUntil } from '../../runtime/watch-until.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteOnInterrupt } from '../shared/interrupt-note.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { printPlan } from './maintenance.ts';

const reportMs = 60_000;

export async function balanceCluster(
  connection: ClusterConnection,
  { repair = false }: { readonly repair?: boolean },
): Promise<void> {
  const plan = await reviewMaintenance(connection, { action: 'Rebalance' });
  const { instances = [], obstacles = [] } = plan;
  if (instances.length > 0 || obstacles.length === 0) printPlan(plan);
  for (const obstacle of obstacles) console.error(obstacle);
  if (repair) await repairGroups(connection, await listViolatedGroups(connection));
  else console.error(findCondition(plan, readyCondition)?.message);
}

/** Waits for the reports on edits that were just made. */
function listViolatedGroups({ clusterApi }: ClusterConnection): Promise<readonly PlacementGroup[]> {
  const signal = AbortSignal.timeout(reportMs);
  return watchListUntil({ clusterApi, signal }, placementGroups, {}, (groups) =>
    groups.every(({ metadata, status }) => status?.observedGeneration === metadata.generation)
      ? groups.filter(
          (group) =>
            group.metadata.deletionTimestamp === undefined && findViolationStart(group) !== undefined,
        )
      : undefined,
  );
}

async function repairGroups(connection: ClusterConnection, groups: readonly PlacementGroup[]): Promise<void> {
  if (groups.length === 0) console.error('No placement group is violated.');
  for (const group of groups) await setRequest(connection, group, findViolationStart(group) ?? null);
  using _ = noteOnInterrupt('the repairs continue in the cluster');
  const failures: string[] = [];
  for (const group of groups) {
    const failure = await followRepair(connection, group);
    // A request that stayed would move instances at some later time, when nobody expects it.
    if (failure !== undefined) await setRequest(connection, group, null);
    if (failure === undefined) console.error(`Placement group ${keyOf(group)} is satisfied.`);
    else failures.push(`placement group ${keyOf(group)} is still violated: ${failure}`);
  }
  if (failures.length > 0) throw new Error(failures.join('\n'));
}

async function setRequest(
  { clusterApi, signal }: ClusterConnection,
  { metadata }: PlacementGroup,
  request: string | null,
): Promise<void> {
  const patch = { metadata: { annotations: { [repairRequestAnnotation]: request } } };
  await clusterApi.mergePatch(placementGroups, metadata, patch, {}, signal);
}

/** Returns why the violation remains, if it does. The cluster does the work, and continues if this program exits. */
async function followRepair(
  connection: ClusterConnection,
  group: PlacementGroup,
): Promise<string | undefined> {
  using line = openProgressLine();
  const { failure } = await watchUntil<PlacementGroup, { failure?: string }>(
    connection,
    placementGroups,
    group.metadata,
    (seen) => {
      if (seen === undefined || findViolationStart(seen) === undefined) return {};
      const { reason, message = '' } = findCondition(seen.status, satisfiedCondition) ?? {};
      const isAnother = findViolationStart(seen) !== findViolationStart(group);
      if (reason === cannotRepairReason || isAnother) return { failure: message };
      line.show(`${keyOf(group)}: ${message}`);
      return undefined;
    },
  );
  return failure;
}
