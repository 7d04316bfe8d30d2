import type { rebalancingSettings } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { Member } from '../../api/generated/member.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import type { Move } from '../../api/placement/move.ts';
import { isCordoned } from '../../api/placement/evacuation.ts';
import { isReady } from '../../api/instance/is-ready.ts';
import { keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { volumesOf } from '../instance/devices.ts';
import { findDiskMoveBlocker } from '../move/find-disk-move-blocker.ts';
import { findUnschedulableReason } from '../member/availability.ts';
import { findMovingForwardTarget } from './find-moving-forward-target.ts';
import { findAutoMoveBlocker } from './find-auto-move-blocker.ts';
import { PassReservations, type InstancePlanEntry, type MaintenanceDeps } from './plan.ts';

export interface CpuAndMemory {
  readonly cpus: number;
  readonly memoryBytes: number;
}

export interface RebalanceDeps extends MaintenanceDeps {
  readonly rebalancing: () => ReturnType<typeof rebalancingSettings>;
  readonly reservedBy: (instance: Instance) => CpuAndMemory;
  /** The sizes of the disks that a move would copy. */
  readonly copiedBytesOf: (instance: Instance) => number;
  readonly movesLive: (instance: Instance) => boolean;
  /** Returns the instance's volumes in shared pools. */
  readonly listShared: (instance: Instance) => readonly StorageVolume[];
  readonly allocatableOf: (member: Member) => CpuAndMemory;
  readonly listGroups: () => readonly PlacementGroup[];
  readonly instancesOfGroup: (group: PlacementGroup) => readonly Instance[];
}

interface Load {
  readonly name: string;
  readonly allocatable: CpuAndMemory;
  percent: number;
}

/** The load assumed for an instance that reserves nothing, because many such instances also load a member. */
const nominal: CpuAndMemory = { cpus: 0.1, memoryBytes: 128 * 2 ** 20 };
// The fixed cost of a move, which stands for the restart and for disks without a size.
const nominalCopyBytes = 10 * 2 ** 30;
// Limits the search when nothing can move, because each candidate is checked against all members.
const looksMax = 200;

/**
 * Plans one round of moves, from the most loaded members first. Each move narrows a difference, so the rounds converge.
 * The moves that `round` has planned already count as done.
 */
export function planRebalance(
  deps: RebalanceDeps,
  round = new PassReservations(deps),
): readonly InstancePlanEntry[] {
  const loads = measureLoads(deps, round.planned);
  const { maxMoves, minimumGainPercent, thresholdPercent } = deps.rebalancing();
  const lowestPercent = loads.at(-1)?.percent ?? 0;
  const smallest = findSmallest(loads);
  const entries: InstancePlanEntry[] = [];
  const candidates = loads
    .filter(({ percent }) => percent - lowestPercent >= thresholdPercent)
    .flatMap((source) => listMovable(source, deps).map((instance) => ({ source, instance })))
    .filter(({ instance }) => !round.planned.has(keyOf(instance)))
    // Instances that are too small to gain enough anywhere would otherwise use up `looksMax` in every round.
    .filter(({ source, instance }) => {
      const reserved = deps.reservedBy(instance);
      return weigh(reserved, source.allocatable) + weigh(reserved, smallest) >= minimumGainPercent;
    });
  for (const { source, instance } of candidates.slice(0, looksMax)) {
    if (findMovingForwardTarget(instance, round.begun, deps) !== undefined) continue;
    const target = findTarget(instance, source, loads, deps, round);
    if (target === undefined || round.charge(instance) !== undefined) continue;
    const to = target.name;
    entries.push({
      instance,
      action: 'Move',
      to,
      stage: 'due',
      change: { move: buildRebalanceMove(instance, to, deps) },
      message: describeLoads(source, target),
    });
    if (entries.length === maxMoves) break;
    round.planned.set(keyOf(instance), to);
    round.begun.add(instance);
    source.percent -= weigh(deps.reservedBy(instance), source.allocatable);
    target.percent += weigh(deps.reservedBy(instance), target.allocatable);
  }
  return entries;
}

export function buildRebalanceMove(instance: Instance, to: string, { modeOf }: MaintenanceDeps): Move {
  return { to, reason: 'Rebalance', ...(modeOf(instance) === 'migrate' ? { cold: true } : {}) };
}

/** Returns since when a rebalancing plan has existed without interruption, and whether that is long enough to act. */
export function evaluateRebalanceDelay(
  sinceMs: number | undefined,
  hasPlan: boolean,
  nowMs: number,
  holdSeconds: number,
): { readonly sinceMs?: number; readonly isDue: boolean } {
  if (!hasPlan) return { isDue: false };
  const beganMs = sinceMs ?? nowMs;
  return nowMs - beganMs >= holdSeconds * 1_000 ? { isDue: true } : { isDue: false, sinceMs: beganMs };
}

/** Returns a message with the loads of the most and the least loaded member. */
export function describeBalance(deps: RebalanceDeps): string {
  const [fullest, ...others] = measureLoads(deps);
  const emptiest = others.at(-1);
  return fullest && emptiest ? describeLoads(fullest, emptiest) : 'fewer than two members accept instances';
}

function describeLoads(source: Load, target: Load): string {
  return `${source.name} has a load of ${Math.round(source.percent)}%, ${target.name} of ${Math.round(target.percent)}%`;
}

/** Returns the members' loads, highest first. */
function measureLoads(
  { listMembers, allocatableOf, instancesOn, reservedBy }: RebalanceDeps,
  planned: ReadonlyMap<string, string> = new Map(),
): readonly Load[] {
  const byMember = Map.groupBy(
    listMembers().flatMap(({ metadata }) => instancesOn(metadata.name)),
    (instance) => planned.get(keyOf(instance)) ?? instance.status?.member,
  );
  return listMembers()
    .filter((member) => findUnschedulableReason(member) === undefined && !isCordoned(member))
    .map((member) => ({ name: member.metadata.name, allocatable: allocatableOf(member) }))
    .filter(({ allocatable: { cpus, memoryBytes } }) => cpus > 0 && memoryBytes > 0)
    .map(({ name, allocatable }) => {
      const percent = (byMember.get(name) ?? []).reduce(
        (sum, one) => sum + weigh(reservedBy(one), allocatable),
        0,
      );
      return { name, allocatable, percent };
    })
    .toSorted((a, b) => b.percent - a.percent || compareText(a.name, b.name));
}

function findSmallest(loads: readonly Load[]): CpuAndMemory {
  const least = (measure: keyof CpuAndMemory): number =>
    Math.min(...loads.map(({ allocatable }) => allocatable[measure]));
  return { cpus: least('cpus'), memoryBytes: least('memoryBytes') };
}

function weigh({ cpus, memoryBytes }: CpuAndMemory, of: CpuAndMemory): number {
  return 50 * ((cpus || nominal.cpus) / of.cpus + (memoryBytes || nominal.memoryBytes) / of.memoryBytes);
}

/** Returns the movable instances, starting with those that shed the most load per byte copied. */
function listMovable({ name, allocatable }: Load, deps: RebalanceDeps): readonly Instance[] {
  const restedMs = deps.nowMs() - deps.rebalancing().cooldownSeconds * 1_000;
  return deps
    .instancesOn(name)
    .filter(({ status }) => status?.evacuation === undefined)
    .filter(({ status }) => status?.lastMove === undefined || Date.parse(status.lastMove.endedAt) <= restedMs)
    .filter((instance) => findRebalanceBlocker(instance, deps) === undefined)
    .map((instance) => ({
      instance,
      worth:
        weigh(deps.reservedBy(instance), allocatable) / (nominalCopyBytes + deps.copiedBytesOf(instance)),
    }))
    .toSorted((a, b) => b.worth - a.worth || compareText(keyOf(a.instance), keyOf(b.instance)))
    .map(({ instance }) => instance);
}

/** Returns why the instance is not moved for a balance or for its group. A VM that asks for live migration is never restarted. */
export function findRebalanceBlocker(
  instance: Instance,
  { devicesOf, listShared, modeOf, movesLive, startBlockerOf }: RebalanceDeps,
): string | undefined {
  if (instance.spec.placement?.member !== undefined) return 'spec.placement.member pins it';
  if (instance.spec.frozen === true) return 'it is frozen';
  if (!isReady(instance)) return 'it is not Ready';
  const mode = modeOf(instance);
  const devices = devicesOf(instance);
  const blocker = findAutoMoveBlocker(instance, mode, devices) ?? startBlockerOf(instance)?.message;
  if (blocker !== undefined || mode === 'migrate' || !movesLive(instance)) return blocker;
  const shared = listShared(instance);
  const carried = volumesOf(devices).filter((name) => shared.every(({ metadata }) => metadata.name !== name));
  return findDiskMoveBlocker(instance, { carried, shared }) && 'it cannot move live';
}

/** Placement chooses among the members for which the move is worth it, so all its constraints hold. */
function findTarget(
  instance: Instance,
  source: Load,
  loads: readonly Load[],
  deps: RebalanceDeps,
  { planned }: PassReservations,
): Load | undefined {
  const { thresholdPercent, minimumGainPercent } = deps.rebalancing();
  const reserved = deps.reservedBy(instance);
  const worthwhile = loads.filter((target) => {
    const before = source.percent - target.percent;
    const gain =
      before - Math.abs(before - weigh(reserved, source.allocatable) - weigh(reserved, target.allocatable));
    // The lower bound rejects a move that only swaps the loads of two members, which a rounding error could otherwise
    // let through.
    return before >= thresholdPercent && gain >= Math.max(minimumGainPercent, 1e-6);
  });
  if (worthwhile.length === 0) return undefined;
  const place = deps.findPlace(instance, {
    reason: 'rebalance',
    among: worthwhile.map(({ name }) => name),
    planned,
  });
  return place.kind === 'found' ? worthwhile.find(({ name }) => name === place.member) : undefined;
}
