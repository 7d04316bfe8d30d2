import { crc32 } from 'node:zlib';
import type { ClusterPlacement } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { MemberStatusStray } from '../../api/generated/member.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { locateStandbyCopy } from '../../api/healing/standby.ts';
import type { ResourceDemand } from '../../api/placement/demand.ts';
import type { PlacementReason } from '../../api/placement/placement-program.ts';
import type { Reservation } from '../../api/placement/reservations.ts';
import { keyOf, formatKey } from '../../api/resource.ts';
import { findPoolChange } from '../instance/pool-change.ts';
import { isOnline } from '../member/availability.ts';
import { buildVolumeFilters, buildCapacityFilter, type AttachedVolume } from './capacity.ts';
import { describePlacement } from './describe-placement.ts';
import { findUnmetRequirement, type MemberRequirements, type GetPerMemberStatus } from './fitness.ts';
import { buildGroupRules } from './group-rules.ts';
import { buildLabelRules } from './label-rules.ts';
import type { ReservationLedger } from './ledger.ts';
import type { PlacementExpressions } from './program-rules.ts';
import {
  applyFilter,
  applyScore,
  buildNoWorseFilter,
  type Filter,
  type Rules,
  type Score,
  type FilteredHosts,
  type RejectedMemberGroup,
} from './filter-hosts.ts';

export interface PlacementRequest {
  /** Any reason but `new` requires a different member from the current one, whatever the spec names. */
  readonly reason: PlacementReason;
  /** The only candidate, as if the spec named it. */
  readonly member?: string | undefined;
  /** Limits the candidates. All rules still apply. */
  readonly among?: readonly string[];
  /** With `rebalance`: `among` stands for the strict rule of the placement group, which outranks all preferences. */
  readonly isGroupRepair?: boolean;
  /** With `healing`: the member has, or will get, copies of the volumes that a move would take along. */
  readonly hasCopies?: boolean;
  /** Planned moves, from instance key to target. They free no capacity, because they may wait or fail. */
  readonly planned?: ReadonlyMap<string, string>;
}

export type PlacementResult = (
  { readonly kind: 'found'; readonly member: string } | { readonly kind: 'none'; readonly reason: string }
) & { readonly message: string; readonly passedOver?: readonly RejectedMemberGroup[] };

/** Returns where an instance could go. It has no side effects, and the same input gives the same result. */
export type FindPlacement = (instance: Instance, desired: PlacementRequest) => PlacementResult;

/** The facts about the cluster and one instance that placement uses. */
export interface PlacementInput {
  readonly ledger: ReservationLedger;
  readonly settings: ClusterPlacement;
  readonly program: PlacementExpressions;
  readonly partsOf: GetPerMemberStatus;
  /** Filters all members by `unfitness`. */
  readonly findFit: (need: MemberRequirements) => FilteredHosts;
  readonly need: MemberRequirements;
  readonly demand: ResourceDemand;
  /** Whether its root disk's pool is shared by all members. */
  readonly isPoolShared: boolean;
  readonly attachedVolumes: readonly AttachedVolume[];
  /** The volumes that other planned moves bring to their targets. */
  readonly plannedVolumes: readonly Reservation[];
  readonly group: PlacementGroup | undefined;
}

const fewestInstances: Score = {
  cost: ({ instanceCount }) => instanceCount,
  against: 'has more instances',
};

const acceleration: Score = {
  cost: ({ member }) => Number(member.status?.virtualMachines !== 'kvm'),
  against: 'has no KVM',
};

const remedy = 'see "muster stray list"';

export function placeInstance(
  instance: Instance,
  desired: PlacementRequest,
  situation: PlacementInput,
): PlacementResult {
  const named = desired.member ?? (desired.reason === 'new' ? instance.spec.placement?.member : undefined);
  const barrier =
    desired.reason === 'new' || desired.reason === 'healing'
      ? undefined
      : refusePoolChange(instance, desired, situation);
  if (barrier !== undefined) return { kind: 'none', reason: 'PoolChange', message: barrier };
  // The instance's own reservation must not count against it.
  const supposed = {
    without: keyOf(instance),
    targets: desired.planned ?? new Map<string, string>(),
    volumes: situation.plannedVolumes,
  };
  return situation.ledger.supposing(supposed, () =>
    named === undefined
      ? choose(instance, desired, situation)
      : checkNamed(instance, desired, named, situation),
  );
}

function refusePoolChange(
  instance: Instance,
  { member, reason }: PlacementRequest,
  { demand, isPoolShared }: PlacementInput,
): string | undefined {
  if (findPoolChange(instance, demand.pool, isPoolShared) === undefined) return undefined;
  if (reason === 'rebalance') return `its root disk would have to be copied into pool ${demand.pool}`;
  // A shared pool has one name for the disk, so one member at a time may have a spare copy.
  const spare = instance.status?.spareDisk;
  if (spare === undefined || spare.member === member) return undefined;
  return `member ${spare.member} has not yet deleted the leftovers of an earlier move in pool ${spare.pool}`;
}

function checkNamed(
  instance: Instance,
  desired: PlacementRequest,
  member: string,
  situation: PlacementInput,
): PlacementResult {
  const { ledger, need, partsOf } = situation;
  const host = ledger.getHost(member);
  if (host === undefined)
    return { kind: 'none', reason: 'MemberNotFound', message: `member "${member}" does not exist` };
  const trouble =
    findUnmetRequirement(host.member, { ...need, isNamed: true }, partsOf) ??
    listDiskFilters(instance, desired, situation)
      .map((filter) => filter(host))
      .find((found) => found !== undefined);
  if (trouble === undefined) return { kind: 'found', member, message: describePlacement({ member }) };
  return {
    kind: 'none',
    reason: isOnline(host.member) ? 'MemberUnavailable' : 'MemberOffline',
    message: `member ${member} ${trouble}`,
  };
}

/** Applies all filters, then the scores in order: a later score only breaks the ties of the earlier ones. */
function choose(instance: Instance, desired: PlacementRequest, situation: PlacementInput): PlacementResult {
  const { ledger, need, demand, group } = situation;
  const groupName = instance.spec.placement?.placementGroup;
  if (groupName !== undefined && group === undefined) {
    return {
      kind: 'none',
      reason: 'PlacementGroupNotFound',
      message: `placement group "${groupName}" does not exist`,
    };
  }
  const abandoned = ['evacuation', 'healing'].includes(desired.reason) ? instance.status?.member : undefined;
  const fit = situation.findFit(need);
  const { isGroupRepair = false } = desired;
  const groupRules = group === undefined ? [] : [buildGroupRules(group, ledger, abandoned)];
  const own = [
    ...(isGroupRepair ? groupRules.map(({ scores }) => ({ filters: [], scores })) : groupRules),
    buildLabelRules(instance, { ledger, fit: fit.hosts, abandoned }),
  ];
  const rules = [...own, situation.program(instance, demand, desired.reason)];
  const speed = need.isMachine === true ? [acceleration] : [];
  const filters = [
    ...listRequestFilters(instance, desired),
    ...listDiskFilters(instance, desired, situation),
    ...rules.flatMap((rule) => rule.filters),
    ...(desired.reason === 'rebalance' && !isGroupRepair
      ? keepPreferences(instance, [...own, { filters: [], scores: speed }], ledger)
      : []),
  ];
  const scores = [
    ...rules.flatMap((rule) => rule.scores),
    ...speed,
    ...preferCopy(instance, desired),
    fewestInstances,
    drawLots(instance),
  ];
  const { hosts, verdicts: passedOver } = scores.reduce(applyScore, filters.reduce(applyFilter, fit));
  const member = hosts[0]?.name;
  const message = describePlacement({ member, passedOver });
  return member === undefined
    ? { kind: 'none', reason: 'NoSuitableMember', message, passedOver }
    : { kind: 'found', member, message, passedOver };
}

/** Prefers the member to which only changes have to be sent. For a standby copy, that is the one that a move has just left. */
function preferCopy({ status }: Instance, { reason, hasCopies }: PlacementRequest): readonly Score[] {
  const { member, copy } = locateStandbyCopy(status?.standby) ?? {};
  const former =
    hasCopies === true && status?.lastMove?.result === 'Moved' ? status.lastMove.from : undefined;
  const holder = reason === 'evacuation' ? copy && member : former;
  return holder === undefined
    ? []
    : [{ cost: ({ name }) => Number(name !== holder), against: 'has no copy of its disk' }];
}

/** A rebalancing move is optional, so the target must not score worse than the current member on the owner's preferences. */
function keepPreferences(
  { status }: Instance,
  rules: readonly Rules[],
  ledger: ReservationLedger,
): readonly Filter[] {
  const present = ledger.getHost(status?.member ?? '');
  const scores = rules.flatMap((rule) => rule.scores);
  return present === undefined ? [] : [buildNoWorseFilter(present, scores)];
}

/**
 * Only a move avoids a member that has a stray with the instance's name. A new instance waits for that stray instead,
 * and a standby copy reports it.
 */
function listDiskFilters(
  instance: Instance,
  desired: PlacementRequest,
  situation: PlacementInput,
): readonly Filter[] {
  const isMove = desired.reason !== 'new' && desired.reason !== 'healing';
  return [
    ...(isMove ? [buildStrayFilter(instance, situation.attachedVolumes)] : []),
    ...listCapacityFilters(instance, desired, situation),
  ];
}

function listCapacityFilters(
  { status }: Instance,
  { reason }: PlacementRequest,
  situation: PlacementInput,
): readonly Filter[] {
  const { isPoolShared, ledger, attachedVolumes, settings, partsOf } = situation;
  const isStaying =
    status?.sharedPool !== undefined && (reason === 'healing' || status.sharedPool === situation.demand.pool);
  // A disk that stays in a shared pool needs no more space, however full the pool is.
  const demand = isStaying ? { ...situation.demand, diskBytes: 0 } : situation.demand;
  return [
    buildCapacityFilter(
      demand,
      settings,
      partsOf,
      isPoolShared ? ledger.reservations.inSharedPool(demand.pool) : undefined,
    ),
    ...buildVolumeFilters(attachedVolumes, demand, settings, partsOf),
  ];
}

function listRequestFilters({ status }: Instance, { reason, among }: PlacementRequest): readonly Filter[] {
  const allowed = new Set(among);
  const elsewhere: Filter = ({ name }) => (name === status?.member ? 'already has the instance' : undefined);
  const asked: Filter = ({ name }) => (allowed.has(name) ? undefined : 'was not considered');
  return [...(reason === 'new' ? [] : [elsewhere]), ...(among === undefined ? [] : [asked])];
}

/** Breaks ties with a hash seeded by the instance, so that a previewed plan and a decision by another leader agree. */
function drawLots(instance: Instance): Score {
  const seed = crc32(instance.metadata.uid ?? keyOf(instance)) | 0;
  return {
    against: 'has the same score',
    cost({ hash }) {
      const mixed = Math.imul(hash ^ seed, 0x9e3779b1);
      return Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b);
    },
  };
}

/** Rejects a member whose host would refuse the move, because the disks would overwrite a stray. */
function buildStrayFilter(instance: Instance, attached: readonly AttachedVolume[]): Filter {
  const key = keyOf(instance);
  const healed = attached.flatMap(({ volume }) => (volume.status?.healed === undefined ? [] : keyOf(volume)));
  return ({ name, member: { status } }) => {
    if (
      status?.strays?.some(
        (one) => one.inTrash !== true && formatKey(one) === key && !mayBeSpare(one, name, instance),
      ) === true
    )
      return `has a stray instance with this name; ${remedy}`;
    const volume = status?.strayVolumes?.find(
      (one) => one.inTrash !== true && healed.includes(formatKey(one)),
    );
    return volume && `has a stray of volume ${volume.name}; ${remedy}`;
  };
}

/**
 * Whether the stray may be the copy that the source kept after a move whose target never started the instance. A move
 * back may overwrite that copy.
 */
function mayBeSpare({ reason }: MemberStatusStray, member: string, { status = {} }: Instance): boolean {
  const { healed, lastMove } = status;
  return (
    reason === 'PlacedElsewhere' &&
    lastMove?.result === 'Failed' &&
    lastMove.to !== member &&
    healed?.from !== member
  );
}
