import type { ClusterSettings } from '../../api/defaults.ts';
import { controlPlaneMin } from '../../api/placement/evacuation.ts';
import { compareText } from '../../base/compare-text.ts';

export type DatabaseRole = 'spare' | 'stand-by' | 'voter';

/** A member as the assignment of database roles sees it. */
export interface RoleHolder {
  readonly name: string;
  readonly role: DatabaseRole;
  readonly isLeader: boolean;
  readonly isOnline: boolean;
  /** It sends heartbeats, but does not count as online, because Raft has to connect to it. */
  readonly isUnreachable?: boolean;
  readonly isEvacuated: boolean;
  /**
   * The member has announced that it is stopping. Its vote is transferred if possible, and any other role is kept until
   * it returns.
   */
  readonly isLeaving: boolean;
  /** A role change for it just failed, so it keeps its role and other candidates are tried first. */
  readonly isPassedOver: boolean;
  /** It cannot take over the leadership now. A new leader counts a member as online before it has heard it. */
  readonly isUnfitToLead?: boolean;
  /** The member has the role `control-plane`. */
  readonly isControlPlane: boolean;
  readonly isWitness?: boolean;
  readonly failureDomain: string;
}

export type RoleTargets = Pick<ClusterSettings, 'maxStandby' | 'maxVoters'>;

/** The cluster facts that the rules use, computed once per decision. */
export interface RoleView {
  readonly voters: readonly RoleHolder[];
  /** The online voters that are not stopping. */
  readonly onlineVoters: readonly RoleHolder[];
  readonly standbys: readonly RoleHolder[];
  readonly onlineStandbys: readonly RoleHolder[];
  readonly leader: RoleHolder | undefined;
  readonly voterTarget: number;
  readonly standbyTarget: number;
  /** Once three or more members have the role `control-plane`, only those members may get a database role. */
  readonly isControlPlaneActive: boolean;
  /** The online non-voters that may hold a role, best first. */
  readonly voterCandidates: readonly RoleHolder[];
  readonly standbyCandidates: readonly RoleHolder[];
  /** The one witness that should have a vote. Further witnesses are the last choice for any role. */
  readonly votingWitness: RoleHolder | undefined;
  readonly isEligible: (holder: RoleHolder) => boolean;
}

export function createRoleView(holders: readonly RoleHolder[], targets: RoleTargets): RoleView {
  const isControlPlaneActive = holders.filter((holder) => holder.isControlPlane).length >= controlPlaneMin;
  const sorted = holders
    .map((holder) => (holder.isWitness === true ? { ...holder, isControlPlane: true } : holder))
    .toSorted((a, b) => compareText(a.name, b.name));
  const isEligible = (holder: RoleHolder): boolean =>
    !holder.isEvacuated && (!isControlPlaneActive || holder.isControlPlane);
  const voters = sorted.filter((holder) => holder.role === 'voter');
  const standbys = sorted.filter((holder) => holder.role === 'stand-by');
  const onlineVoters = voters.filter((voter) => isOnline(voter) && !voter.isLeaving);
  const onlineStandbys = standbys.filter(isOnline);
  const free = sorted.filter(
    (holder) =>
      holder.role !== 'voter' &&
      !holder.isPassedOver &&
      !holder.isLeaving &&
      isOnline(holder) &&
      isEligible(holder),
  );
  const target = voterTarget(sorted.length, targets.maxVoters);
  const witnesses = [...onlineVoters.filter(isEligible), ...free].filter(
    ({ isWitness }) => isWitness === true,
  );
  return {
    voters,
    onlineVoters,
    standbys,
    onlineStandbys,
    leader: sorted.find((holder) => holder.isLeader),
    voterTarget: target,
    // A single voter has to lead, so it is never a witness.
    votingWitness: target > 1 ? witnesses[0] : undefined,
    standbyTarget: targets.maxStandby,
    isControlPlaneActive,
    voterCandidates: rank(free, onlineVoters),
    standbyCandidates: rank(
      free.filter((holder) => holder.role === 'spare'),
      onlineStandbys,
    ),
    isEligible,
  };
}

/** Returns an odd number, because an even number of voters tolerates no more failures than the odd number below it. */
function voterTarget(size: number, maxVoters: number): number {
  if (size < 3) return 1;
  const max = Math.min(size, maxVoters);
  return max % 2 === 0 ? max - 1 : max;
}

/** Sorts candidates: uncovered failure domains first, then members that already replicate, then by name. Witnesses come last. */
function rank(candidates: readonly RoleHolder[], holders: readonly RoleHolder[]): readonly RoleHolder[] {
  const covered = domainsOf(holders);
  const isCovered = ({ failureDomain }: RoleHolder): number => Number(covered.has(failureDomain));
  const isSpare = ({ role }: RoleHolder): number => Number(role === 'spare');
  return candidates.toSorted(
    (a, b) =>
      Number(a.isWitness === true) - Number(b.isWitness === true) ||
      isCovered(a) - isCovered(b) ||
      isSpare(a) - isSpare(b) ||
      compareText(a.name, b.name),
  );
}

export function domainsOf(holders: readonly RoleHolder[]): ReadonlySet<string> {
  return new Set(holders.map((holder) => holder.failureDomain));
}

/** Votes that a majority of `count` voters needs. */
export function quorumOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

export function isOnline(holder: RoleHolder): boolean {
  // This code runs on the leader, so the leader is online regardless of its last heartbeat.
  return holder.isOnline || holder.isLeader;
}
