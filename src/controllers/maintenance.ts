import { isApiError } from '../api/api-error.ts';
import { memberStateOf } from '../api/cluster/member-state.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { PlacementGroup } from '../api/generated/placement-group.ts';
import { instances as resource } from '../api/generated/resources.ts';
import { findViolationStart, isRepairWanted } from '../api/placement/group-repair.ts';
import { keyInNamespaceOf, keyOf } from '../api/resource.ts';
import { PassReservations, type InstancePlanEntry } from '../reconcilers/maintenance/plan.ts';
import { planMember } from '../reconcilers/maintenance/plan-member.ts';
import {
  evaluateRebalanceDelay,
  planRebalance,
  type RebalanceDeps,
} from '../reconcilers/maintenance/rebalance.ts';
import { planEvacuationCleanup } from '../reconcilers/maintenance/return.ts';
import { planGroupRepair } from '../reconcilers/placementgroup/plan-repair.ts';
import { debouncedKeys, mergeKeys, periodicKeys } from '../runtime/key-stream.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import type { WorkResult } from '../runtime/work-queue.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import { trackUncachedWrites } from './uncached-writes.ts';
import { listAffectedMaintenanceMembers, gatherMaintenanceInputs } from './views/maintenance-view.ts';
import type { ClusterView } from './views/cluster-view.ts';

type Write = Partial<InstancePlanEntry> & Pick<InstancePlanEntry, 'instance'>;

const quietMs = 20;
// Polls for what causes no event: capacity on another member, or the end of a hold time.
const lookEveryMs = 10_000;
const writesMax = 32;

/**
 * Starts every disruption that no user requested for a specific instance: evacuation, restore, rebalancing and the repair
 * of placement groups. It has one worker, and decides nothing until the cache shows its last writes, so that no disruption
 * budget is spent twice.
 */
export function createMaintenanceController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { clusters, disruptionBudgets, instances, members, placementGroups } = clusterView.informers;
  const { clock } = tools;
  const view = gatherMaintenanceInputs(clusterView, clock);
  const ownWrites = trackUncachedWrites();
  let written: readonly string[] = [];
  /** In memory only: a new leader waits the whole hold time again. */
  let unbalancedSinceMs: number | undefined;

  function isUnseen(key: string): boolean {
    const cached = instances.get(key);
    if (cached === undefined) ownWrites.forget(key);
    return cached !== undefined && ownWrites.isOutdated(key, cached);
  }

  function planBalance(): readonly Write[] {
    const { enabled, maxMoves } = view.rebalancing();
    const round = new PassReservations(view);
    const listDue = (group: PlacementGroup): readonly Write[] =>
      planGroupRepair(group, view, round)?.entries.filter(({ stage }) => stage === 'due') ?? [];
    const groups = placementGroups.list().filter((one) => isViolated(one) && isRepairWanted(one, enabled));
    const asked = groups.filter((one) => isRepairWanted(one, false)).flatMap(listDue);
    // The other groups are repaired only because rebalancing is on, so its limit holds for them.
    const room = Math.max(0, maxMoves - clusterView.indexes.movingByReason.of('Rebalance').length);
    const others = groups.values().filter((one) => !isRepairWanted(one, false));
    return [...asked, ...others.flatMap(listDue).take(room), ...planLoads(round)];
  }

  function isRepairing(instance: Instance): boolean {
    const name = instance.spec.placement?.placementGroup;
    return name !== undefined && isViolated(placementGroups.get(keyInNamespaceOf(instance, name)));
  }

  function planLoads(round: PassReservations): readonly Write[] {
    const { enabled, holdSeconds } = view.rebalancing();
    // Wait while moves are about to change the loads. A tenant's moves and repairs do not count: endless ones would block rebalancing.
    const isMoving = ['Evacuation', 'Restore', 'Rebalance'].some((reason) =>
      clusterView.indexes.movingByReason
        .of(reason)
        .some((one) => reason !== 'Rebalance' || !isRepairing(one)),
    );
    const entries = enabled && !isMoving ? planRebalance(view, round) : [];
    const { isDue, sinceMs } = evaluateRebalanceDelay(
      unbalancedSinceMs,
      entries.length > 0,
      clock.monotonicMs(),
      holdSeconds,
    );
    unbalancedSinceMs = sinceMs;
    return isDue ? entries : [];
  }

  async function handle(key: string, signal: AbortSignal): Promise<WorkResult | undefined> {
    written = written.filter(isUnseen);
    if (written.length > 0) return { recheckMs: quietMs };
    const due = (key === 'balance' ? planBalance() : planEvacuations(clusterView, view)).slice(0, writesMax);
    written = due.map(({ instance }) => keyOf(instance));
    const results = await Promise.allSettled(
      due.map(async (one) =>
        ownWrites.note(keyOf(one.instance), await write(one, clusterView, tools, signal)),
      ),
    );
    const failed = results
      .filter((one) => one.status === 'rejected')
      .find(({ reason }) => !isApiError(reason, 'Conflict', 'NotFound'));
    if (failed !== undefined) throw failed.reason;
    return due.length === 0 ? undefined : { recheckMs: quietMs };
  }

  const window = { quietMs, clock };
  const evacuations = () => ['evacuations'];
  const keys = mergeKeys(
    debouncedKeys(
      members,
      (change) =>
        hasSpecChanged(change) ||
        memberStateOf(change.before ?? {}).state !== memberStateOf(change.after ?? {}).state,
      evacuations,
      window,
    ),
    debouncedKeys(
      instances,
      (change) => listAffectedMaintenanceMembers(change).length > 0,
      evacuations,
      window,
    ),
    debouncedKeys(disruptionBudgets, () => true, evacuations, window),
    debouncedKeys(clusters, hasSpecChanged, () => ['balance'], window),
    debouncedKeys(
      placementGroups,
      ({ after }) => isViolated(after),
      () => ['balance'],
      window,
    ),
    periodicKeys(() => ['evacuations', 'balance'], lookEveryMs, clock),
  );
  return createKeyedController(tools, {
    name: 'maintenance',
    keys,
    initialKeys: ['evacuations'],
    handle,
    workers: 1,
  });
}

function planEvacuations({ indexes }: ClusterView, view: RebalanceDeps): readonly Write[] {
  const away = indexes.instancesByHome.list();
  const releases = away
    .map((instance) => ({ instance, change: planEvacuationCleanup(instance, view) }))
    .filter(hasChange);
  const released = new Set(releases.map(({ instance }) => instance));
  const concerned = new Set(away.flatMap(({ status }) => [status?.member, status?.evacuation?.from]));
  const round = new PassReservations(view);
  const entries = view
    .listMembers()
    .filter(({ metadata, spec }) => spec.evacuated === true || concerned.has(metadata.name))
    // Restored members go first, so that an instance that can return home does not move to a third member first.
    .toSorted((a, b) => Number(a.spec.evacuated === true) - Number(b.spec.evacuated === true))
    .flatMap((member) => planMember(member, view, round));
  return [...releases, ...entries.filter((entry) => hasChange(entry) && !released.has(entry.instance))];
}

function isViolated(group: PlacementGroup | undefined): boolean {
  return group !== undefined && findViolationStart(group) !== undefined;
}

function hasChange({ change }: Write): boolean {
  return change !== undefined;
}

async function write(
  { instance: stored, change, to, message }: Write,
  { assumed }: ClusterView,
  { clusterApi, events }: ControllerTools,
  signal: AbortSignal,
): Promise<Instance> {
  const draft = { ...stored, status: { ...stored.status, ...change } };
  if (to !== undefined) assumed.assume(keyOf(stored), to);
  try {
    const changed = await commitDraft(clusterApi, { resource, stored, draft }, signal);
    // Only holds and rebalancing need an Event here; a move is reported through its own status.
    if (message !== undefined)
      events.record(stored, 'Normal', to === undefined ? 'HeldStopped' : 'Rebalancing', message);
    return changed;
  } catch (error) {
    assumed.forget(keyOf(stored));
    throw error;
  }
}
