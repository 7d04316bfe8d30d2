import {
  createRoleView,
  domainsOf,
  isOnline,
  quorumOf,
  type DatabaseRole,
  type RoleHolder,
  type RoleTargets,
  type RoleView,
} from './role-view.ts';

export type RoleChange =
  | { readonly kind: 'none' }
  | {
      readonly kind: 'assign';
      readonly member: string;
      readonly role: DatabaseRole;
      /** The reason for the change. The text completes "because …". */
      readonly because: string;
    }
  | { readonly kind: 'transfer'; readonly to: string; readonly because: string };

type Rule = (view: RoleView) => RoleChange | undefined;

/**
 * The rules in order of priority. Only one change is made at a time, and then the state is evaluated again. Promotions come
 * before demotions, so that the number of voters never dips during a transition.
 */
const rules: readonly Rule[] = [
  replaceEvacuatedVoter,
  replaceEvacuatedStandby,
  spreadVoters,
  addVoter,
  replaceOutsideVoter,
  addWitnessVoter,
  addLeadingVoter,
  moveLeadership,
  dropLeavingVoter,
  dropOfflineVoter,
  dropSurplusVoter,
  dropEvacuatedVoter,
  addStandby,
  dropSurplusStandby,
  dropIneligibleStandby,
];

/**
 * Returns the next change of database roles, if any. The goal is one voter for one or two members, and otherwise an odd
 * number up to the target; then stand-bys; the rest are spares. The result depends only on the arguments, not on the members'
 * order, and applying it repeatedly always terminates.
 */
export function nextRoleChange(holders: readonly RoleHolder[], targets: RoleTargets): RoleChange {
  const view = createRoleView(holders, targets);
  for (const rule of rules) {
    const change = rule(view);
    if (change !== undefined) return change;
  }
  return { kind: 'none' };
}

function replaceEvacuatedVoter({
  onlineVoters,
  voterTarget,
  voterCandidates,
}: RoleView): RoleChange | undefined {
  const staying = onlineVoters.filter((voter) => !voter.isEvacuated);
  if (staying.length === onlineVoters.length || staying.length >= voterTarget) return undefined;
  return assign(voterCandidates[0], 'voter', 'a voter is evacuated');
}

function replaceEvacuatedStandby(view: RoleView): RoleChange | undefined {
  const { onlineStandbys, standbyTarget, standbyCandidates } = view;
  const staying = onlineStandbys.filter((standby) => !standby.isEvacuated);
  if (staying.length === onlineStandbys.length || staying.length >= standbyTarget) return undefined;
  return assign(standbyCandidates[0], 'stand-by', 'a stand-by is evacuated');
}

/** Adds a voter in an uncovered failure domain. A later rule demotes one in the domain with the most voters. */
function spreadVoters(view: RoleView): RoleChange | undefined {
  const { leader, onlineVoters, voterCandidates, voterTarget, votingWitness } = view;
  const covered = domainsOf(onlineVoters);
  const isReplaceable = (voter: RoleHolder): boolean =>
    voter !== leader && voter !== votingWitness && countInDomain(onlineVoters, voter) > 1;
  if (!onlineVoters.some(isReplaceable) || onlineVoters.length < voterTarget) return undefined;
  const candidate = voterCandidates.find((one) => !covered.has(one.failureDomain) && one.isWitness !== true);
  return assign(candidate, 'voter', `failure domain ${candidate?.failureDomain ?? ''} has no voter`);
}

function addVoter({ voters, onlineVoters, voterTarget, voterCandidates }: RoleView): RoleChange | undefined {
  if (onlineVoters.length >= voterTarget) return undefined;
  // With an odd number of healthy voters, it takes two more to tolerate one more failure.
  const isStepUp = voters.length === onlineVoters.length && onlineVoters.length % 2 === 1;
  if (isStepUp && voterCandidates.length < 2) return undefined;
  const because = `${onlineVoters.length} of ${voterTarget} voters are online`;
  return assign(voterCandidates[0], 'voter', because);
}

function replaceOutsideVoter(view: RoleView): RoleChange | undefined {
  const { onlineVoters, voterTarget, voterCandidates, isControlPlaneActive } = view;
  if (!isControlPlaneActive || onlineVoters.length > voterTarget) return undefined;
  const outside = onlineVoters.find((voter) => !voter.isControlPlane);
  if (outside === undefined) return undefined;
  return assign(voterCandidates[0], 'voter', `voter ${outside.name} does not have the role control-plane`);
}

/** A later rule demotes another voter in its place. */
function addWitnessVoter({ onlineVoters, voterTarget, votingWitness }: RoleView): RoleChange | undefined {
  if (votingWitness?.role === 'voter' || onlineVoters.length !== voterTarget) return undefined;
  return assign(votingWitness, 'voter', 'it is a witness');
}

/** Adds a voter that can take the leadership from a witness. */
function addLeadingVoter({
  leader,
  onlineVoters,
  voterCandidates,
  isEligible,
}: RoleView): RoleChange | undefined {
  const mayLead = (holder: RoleHolder): boolean => holder.isWitness !== true && isEligible(holder);
  if (leader?.isWitness !== true || onlineVoters.some(mayLead)) return undefined;
  return assign(voterCandidates.find(mayLead), 'voter', `leader ${leader.name} is a witness`);
}

/** Returns the voters to which the leader should hand over, best first. Empty if it may go on leading. */
function listSuccessors({ leader, onlineVoters, isEligible }: RoleView): readonly RoleHolder[] {
  if (leader === undefined || (isEligible(leader) && leader.isWitness !== true)) return [];
  const others = onlineVoters.filter((voter) => voter !== leader && !voter.isPassedOver && isEligible(voter));
  const hosts = others.filter(({ isWitness }) => isWitness !== true);
  return isEligible(leader) ? hosts : [...hosts, ...others.filter((voter) => !hosts.includes(voter))];
}

/** A witness can win an election, because it may have the only current log. It leads only until another voter can. */
function moveLeadership(view: RoleView): RoleChange | undefined {
  const { leader } = view;
  const successor = listSuccessors(view).find(({ isUnfitToLead }) => isUnfitToLead !== true);
  if (leader === undefined || successor === undefined) return undefined;
  const role = leader.isWitness === true ? 'is a witness' : 'does not have the role control-plane';
  const because = `leader ${leader.name} ${leader.isEvacuated ? 'is evacuated' : role}`;
  return { kind: 'transfer', to: successor.name, because };
}

/**
 * A voter that is stopping hands over its vote, or keeps it if there is no replacement, since it will return. It becomes a
 * stand-by if one is needed, so that a restart costs two role changes and neither copies the database.
 */
function dropLeavingVoter(view: RoleView): RoleChange | undefined {
  const { voters, onlineVoters, voterTarget, onlineStandbys, standbyTarget, isEligible } = view;
  if (onlineVoters.length < voterTarget) return undefined;
  // A stopping leader is demoted by the next leader.
  const leaving = voters.find((voter) => voter.isLeaving && !voter.isLeader && isOnline(voter));
  if (leaving === undefined) return undefined;
  const hasCapacity = onlineStandbys.length < standbyTarget && isEligible(leaving);
  return assign(leaving, hasCapacity ? 'stand-by' : 'spare', `voter ${leaving.name} is stopping`);
}

/**
 * Demotes an offline voter once it has been replaced, or when so many are offline that a smaller quorum tolerates more
 * failures. Otherwise it keeps its vote, which is useful if it returns.
 */
function dropOfflineVoter({
  voters,
  onlineVoters,
  voterTarget,
  isControlPlaneActive,
}: RoleView): RoleChange | undefined {
  // Stopping voters count as present: if all members stop at once, demoting some of them gains nothing.
  const present = voters.filter(isOnline);
  const offline = voters.filter((voter) => !present.includes(voter));
  const isReplaced = onlineVoters.length >= voterTarget;
  const isBetterWithout = quorumOf(present.length) < quorumOf(voters.length);
  if (!isReplaced && !isBetterWithout) return undefined;
  const [first] = isControlPlaneActive ? offline.toSorted(outsidersFirst) : offline;
  return assign(first, 'spare', `voter ${describeAbsence(first)}`);
}

function dropSurplusVoter(view: RoleView): RoleChange | undefined {
  const { onlineVoters, voterTarget } = view;
  if (onlineVoters.length <= voterTarget) return undefined;
  // The leader waits for one of these voters to take over. If one were demoted, it would be promoted again.
  if (listSuccessors(view).length > 0) return undefined;
  const [first] = onlineVoters.filter(mayLoseVote(view)).toSorted(demotionOrder(view, onlineVoters));
  // A voter is demoted to stand-by first, because dqlite stops replicating to a voter only by way of that role.
  return assign(first, 'stand-by', `${onlineVoters.length} voters are online, the target is ${voterTarget}`);
}

function dropEvacuatedVoter(view: RoleView): RoleChange | undefined {
  const evacuated = view.voters.find((voter) => voter.isEvacuated && mayLoseVote(view)(voter));
  if (evacuated === undefined) return undefined;
  const role = isOnline(evacuated) ? 'stand-by' : 'spare';
  return assign(evacuated, role, `${evacuated.name} is evacuated`);
}

function addStandby(view: RoleView): RoleChange | undefined {
  const { voters, onlineVoters, voterTarget, onlineStandbys, standbyTarget, standbyCandidates } = view;
  // Reserve a stand-by slot for a stopping leader, which the next leader will demote.
  const isTaken = ({ isLeaving, isLeader }: RoleHolder): boolean => isLeaving && isLeader;
  const taken = onlineVoters.length >= voterTarget ? voters.filter(isTaken).length : 0;
  if (onlineStandbys.length + taken >= standbyTarget) return undefined;
  const because = `${onlineStandbys.length} of ${standbyTarget} stand-bys are online`;
  return assign(standbyCandidates[0], 'stand-by', because);
}

function dropSurplusStandby(view: RoleView): RoleChange | undefined {
  const { onlineStandbys, standbyTarget } = view;
  if (onlineStandbys.length <= standbyTarget) return undefined;
  const [first] = onlineStandbys.toSorted(demotionOrder(view, onlineStandbys));
  return assign(
    first,
    'spare',
    `${onlineStandbys.length} stand-bys are online, the target is ${standbyTarget}`,
  );
}

function dropIneligibleStandby({ standbys, onlineStandbys, isEligible }: RoleView): RoleChange | undefined {
  const offline = standbys.find((standby) => !onlineStandbys.includes(standby));
  if (offline !== undefined) return assign(offline, 'spare', `stand-by ${describeAbsence(offline)}`);
  const ineligible = onlineStandbys.find((standby) => !isEligible(standby));
  const because = ineligible?.isEvacuated === true ? 'is evacuated' : 'does not have the role control-plane';
  return assign(ineligible, 'spare', `stand-by ${ineligible?.name ?? ''} ${because}`);
}

function describeAbsence(holder: RoleHolder | undefined): string {
  return `${holder?.name ?? ''} is ${holder?.isUnreachable === true ? 'unreachable' : 'offline'}`;
}

function mayLoseVote({ voters, onlineVoters, leader }: RoleView): (voter: RoleHolder) => boolean {
  return (voter) => {
    const left = onlineVoters.filter((other) => other !== voter).length;
    return voter !== leader && left >= quorumOf(voters.length - 1);
  };
}

/**
 * Demotes evacuated members first, then those outside an active control plane, then further witnesses, and then those in the
 * most crowded domain. The voting witness comes last.
 */
function demotionOrder({ isControlPlaneActive, votingWitness }: RoleView, holders: readonly RoleHolder[]) {
  return (a: RoleHolder, b: RoleHolder): number =>
    Number(b.isEvacuated) - Number(a.isEvacuated) ||
    (isControlPlaneActive ? outsidersFirst(a, b) : 0) ||
    Number(a === votingWitness) - Number(b === votingWitness) ||
    Number(b.isWitness === true) - Number(a.isWitness === true) ||
    countInDomain(holders, b) - countInDomain(holders, a);
}

function countInDomain(holders: readonly RoleHolder[], { failureDomain }: RoleHolder): number {
  return holders.filter((other) => other.failureDomain === failureDomain).length;
}

function outsidersFirst(a: RoleHolder, b: RoleHolder): number {
  return Number(a.isControlPlane) - Number(b.isControlPlane);
}

function assign(holder: RoleHolder | undefined, role: DatabaseRole, because: string): RoleChange | undefined {
  return holder === undefined ? undefined : { kind: 'assign', member: holder.name, role, because };
}
