import { isDeepStrictEqual } from 'node:util';
import { isMemberInGroups } from '../../api/access/restriction.ts';
import type { CaptureState } from '../../api/capture/evaluate-capture.ts';
import { isTrue } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance, InstanceStandby } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isStandbyCopyObsolete, readDiskLineage } from '../../api/healing/disk-lineage.ts';
import {
  findFreshUntilMs,
  findPromotedStandbyCopy,
  locateStandbyCopy,
  type Standby,
} from '../../api/healing/standby.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import { findUnschedulableReason } from '../member/availability.ts';
import type { FindPlacement } from '../placement/place.ts';
import { findRoundIntervalSeconds } from './round-interval.ts';

export interface StandbyFacts {
  /** The pool of the instance's root disk, unless that pool is shared. */
  readonly localPool: string | undefined;
  /** The local volumes that only this instance uses. */
  readonly volumes: readonly StorageVolume[];
  /** The local volumes that another instance uses too. They cannot follow this one. */
  readonly strandedVolumes?: readonly string[];
  /** The state of the Snapshots for the copy in progress. */
  readonly capture?: CaptureState | undefined;
  /** The request of the cluster's shutdown that is under way. */
  readonly shutdown?: string | undefined;
  /** The groups that its namespace's Restriction allows. */
  readonly allowedGroups?: readonly string[] | undefined;
  readonly getMember: (name: string) => Member | undefined;
  readonly listMembers: () => readonly Member[];
  readonly findPlace: FindPlacement;
  readonly nowMs: number;
}

export interface StandbyPlan {
  readonly standby: Standby | undefined;
  /** Why no standby copy is started. */
  readonly problem?: string;
}

/** The pause before a capture that has failed is taken again. */
const retrySeconds = 15;

/** Chooses the member that holds an instance's standby copy, and decides whether a refresh is due. */
export function planStandby(stored: Instance, facts: StandbyFacts): StandbyPlan {
  const instance = withoutEndedShutdown(stored, facts);
  const { spec, status = {} } = instance;
  const { standby, move } = status;
  const resting = { standby: standby && { ...standby, next: undefined, progress: undefined } };
  if (isBeingPromoted(instance)) return resting;
  if (spec.standby === undefined) return { standby: undefined };
  // The standby copy stays on its member, because healing may need it there.
  if (
    isMemberOffline(facts.getMember(status.member ?? '')) ||
    (move !== undefined && move.phase !== 'Pending')
  )
    return resting;
  if (status.imageDigest === undefined) return { standby: undefined, problem: 'it has no disk yet' };
  const chosen = chooseMember(instance, spec.standby, facts);
  const plan = { ...chosen, standby: withLastCopy(chosen.standby, instance, facts) };
  if (plan.standby === undefined || plan.problem !== undefined) return plan;
  const gone = [instance, ...facts.volumes].find(isDiskMissing);
  if (gone !== undefined)
    return {
      standby: { ...plan.standby, next: undefined, progress: undefined },
      problem: `no further copy is made, because the disk of ${gone.metadata.name} is missing`,
    };
  const lost = plan.standby.copy?.volumes?.find(({ name }) => facts.strandedVolumes?.includes(name));
  // A copy without the volume must not replace the one that has it.
  if (lost !== undefined)
    return {
      standby: { ...plan.standby, next: undefined, progress: undefined },
      problem: 'no further copy is made',
    };
  const planned = withNextRound(instance, plan.standby, spec.standby, facts);
  const { capture } = facts;
  return capture !== undefined && 'message' in capture && planned === plan.standby
    ? { standby: planned, problem: `the next copy has failed: ${capture.message}` }
    : { standby: planned };
}

/** The last copy of a shutdown becomes an ordinary one once the disks can change again. */
function withoutEndedShutdown(instance: Instance, { getMember, shutdown }: StandbyFacts): Instance {
  const { member = '', pid, standby } = instance.status ?? {};
  if (standby?.copy?.shutdown === undefined) return instance;
  const isBack =
    shutdown === undefined && getMember(member)?.status?.restartedDuring === standby.copy.shutdown;
  if (pid === undefined && !isBack) return instance;
  return {
    ...instance,
    status: { ...instance.status, standby: { ...standby, copy: { ...standby.copy, shutdown: undefined } } },
  };
}

/** Whether the standby copy is the instance's only disk, because its new member has not yet turned it into a root disk. */
function isBeingPromoted(instance: Instance): boolean {
  return findPromotedStandbyCopy(instance) !== undefined && !isTrue(instance.status, 'Prepared');
}

function chooseMember(instance: Instance, desired: InstanceStandby, facts: StandbyFacts): StandbyPlan {
  const { member: own, standby } = instance.status ?? {};
  const named = desired.member === own ? undefined : desired.member;
  const keeper =
    standby === undefined || standby.member === own ? undefined : facts.getMember(standby.member);
  if (keeper === undefined) return chooseAgain(instance, named, facts);
  const { name } = keeper.metadata;
  const away = findUnschedulableReason(keeper);
  // The instance would not be healed on a member that its namespace may not use.
  if ((named ?? name) === name && isMemberInGroups(keeper, facts.allowedGroups)) {
    if (away === undefined) return { standby };
    // The copy's member may only be restarting, which does not justify a full copy to another member.
    if (keeper.status?.awaitedSince !== undefined || facts.nowMs <= (findFreshUntilMs(instance) ?? 0))
      return { standby, problem: `member ${name} ${away}` };
  }
  const other = chooseAgain(instance, named, facts);
  return { ...other, standby: other.standby ?? standby };
}

function chooseAgain(
  instance: Instance,
  named: string | undefined,
  { localPool, listMembers, findPlace }: StandbyFacts,
): StandbyPlan {
  if (localPool === undefined || instance.status?.sharedPool !== undefined)
    return { standby: undefined, problem: 'a disk in a shared pool is not copied; remove spec.standby' };
  const clean = listMembers()
    .filter(
      ({ status }) =>
        status?.strays?.some((stray) => stray.inTrash !== true && formatKey(stray) === keyOf(instance)) !==
        true,
    )
    .map(({ metadata }) => metadata.name);
  const desired = { reason: 'healing', member: named, hasCopies: true } as const;
  const best = findPlace(instance, { ...desired, among: clean });
  // Fall back to a member that has a stray of the instance: that member then reports how to resolve the conflict.
  const place = best.kind === 'found' ? best : findPlace(instance, desired);
  return place.kind === 'found'
    ? { standby: { member: place.member, pool: localPool } }
    : { standby: undefined, problem: place.message };
}

/** Keeps the last copy in the status, wherever it is, until the chosen member has a newer one. */
function withLastCopy(
  chosen: Standby | undefined,
  { status = {} }: Instance,
  { getMember }: StandbyFacts,
): Standby | undefined {
  const last = locateStandbyCopy(status.standby);
  if (last?.copy === undefined) return chosen;
  const { copy, ...place } = last;
  if (place.member === status.member || getMember(place.member) === undefined)
    return chosen && { ...chosen, copy: undefined, former: undefined };
  return chosen === undefined || chosen.member === place.member
    ? { ...chosen, ...last }
    : { ...chosen, copy, former: place };
}

function withNextRound(
  instance: Instance,
  standby: Standby,
  { everySeconds }: InstanceStandby,
  facts: StandbyFacts,
): Standby {
  const { copy, next } = standby;
  const volumes = facts.volumes.map(({ metadata: { name, uid = '' }, spec: { pool }, status }) => ({
    name,
    uid,
    pool,
    lineage: readDiskLineage(status),
  }));
  const last = next ?? copy;
  // The clock of an earlier leader may have been ahead.
  const ageSeconds = last === undefined ? Infinity : Math.abs(facts.nowMs - Date.parse(last.at)) / 1_000;
  const { heldForShutdown, pid } = instance.status ?? {};
  const isDown = pid === undefined && (heldForShutdown === true || !shouldRun(instance));
  const shutdown = isDown ? facts.shutdown : undefined;
  const state = next && facts.capture?.kind;
  const isOfNoUse =
    (shutdown !== undefined && last?.shutdown !== shutdown) ||
    (state === 'lost' && ageSeconds >= retrySeconds) ||
    (next === undefined && standby.former !== undefined) ||
    isStandbyCopyObsolete(last, instance, facts.volumes) ||
    !isDeepStrictEqual(listUids(last?.volumes), listUids(volumes));
  const intervalSeconds =
    last === undefined ? 0 : findRoundIntervalSeconds(instance.metadata, everySeconds, last);
  // Rounds are identified by their timestamp, so they must be at least a second apart.
  const isDue = isOfNoUse
    ? ageSeconds >= 1
    : (next === undefined || state === 'unsound') && shutdown === undefined && ageSeconds >= intervalSeconds;
  if (!isDue) return standby;
  const lineage = readDiskLineage(instance.status);
  return {
    ...standby,
    next: {
      serial: (copy?.serial ?? 0) + 1,
      at: formatTimestamp(facts.nowMs),
      lineage,
      volumes,
      ...(shutdown !== undefined && { shutdown }),
    },
  };
}

function listUids(volumes: readonly { readonly uid: string }[] = []): readonly string[] {
  return volumes.map(({ uid }) => uid);
}
