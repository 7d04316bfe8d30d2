import { baseLevel } from '../../api/cluster/feature-level.ts';
import { listJoinedMembers } from '../../api/cluster/member-state.ts';
import { listFeaturesBetween } from '../../api/cluster/features.ts';
import { evaluateUpgradeHold, newestLevelOf } from '../../api/cluster/upgrade-hold.ts';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { isOnline } from '../member/availability.ts';
import { settled, type Step } from '../step.ts';

export interface FeatureLevelDeps {
  readonly listMembers: () => readonly Member[];
  readonly listUpgradeBlockers: () => string[];
  readonly nowMs: () => number;
  /** The newest level of the leader's release. Just after a downgrade, its Member still shows a higher one. */
  readonly leaderLevel: number;
  readonly leadingSinceMs: number;
  /** Whether this leader has had a heartbeat in the last seconds, and no notice of a stop. The condition `Online` lags behind an outage. */
  readonly isHeard: (member: string) => boolean;
  readonly announce: (cluster: Cluster, message: string) => void;
}

/** The time that a returning member gets to report that it was downgraded. */
const reportMs = 15_000;

/** Raises the cluster's feature level, or reports why it is held. It never lowers the level. */
export const featureLevelStep: Step<Draft<Cluster>, FeatureLevelDeps> = {
  run(draft, deps) {
    const { status } = draft;
    const members = listJoinedMembers(deps.listMembers());
    const blockers = deps.listUpgradeBlockers();
    const allowed = Math.min(deps.leaderLevel, findAllowedLevel(draft, members, blockers, deps));
    const current = Math.max(status.featureLevel ?? 0, allowed);
    if (current === 0) return settled;
    if (status.featureLevel !== undefined && status.featureLevel !== current)
      deps.announce(draft, `the feature level rose from ${status.featureLevel} to ${current}`);
    status.featureLevel = current;
    status.upgradeHold = undefined;
    const level = Math.max(deps.leaderLevel, ...members.map(newestLevelOf));
    if (level <= current) return settled;
    const { untilMs, message } = evaluateUpgradeHold(draft, members, level, blockers);
    const until = untilMs === undefined ? undefined : formatTimestamp(untilMs);
    const waiting = listFeaturesBetween(current, level);
    status.upgradeHold = { level, until, message, waiting, ...(blockers.length > 0 && { blockers }) };
    return settled;
  },
};

function findAllowedLevel(
  cluster: Cluster,
  members: readonly Member[],
  blockers: readonly string[],
  deps: FeatureLevelDeps,
): number {
  // A new cluster has no release to return to.
  if (cluster.status?.featureLevel === undefined) return findCommonLevel(members.filter(isOnline));
  if (blockers.length > 0) return baseLevel;
  const isPresent = (member: Member): boolean => {
    const onlineMs =
      deps.nowMs() - Date.parse(findCondition(member.status, 'Online')?.lastTransitionTime ?? '');
    return isOnline(member) && deps.isHeard(member.metadata.name) && Math.abs(onlineMs) >= reportMs;
  };
  const common = findCommonLevel(members);
  if (members.every(isPresent) && hasPeriodEnded(cluster, members, deps)) return common;
  const { level = 0, withoutMembers = [] } = cluster.spec?.upgradeHold?.finish ?? {};
  const awaited = members.filter(
    (member) => isOnline(member) || !withoutMembers.includes(member.metadata.name),
  );
  const requested = awaited.every(isPresent) ? Math.min(level, findCommonLevel(awaited)) : 0;
  return Math.max(requested, baseLevel);
}

function findCommonLevel(members: readonly Member[]): number {
  return members.length === 0 ? 0 : Math.min(...members.map(newestLevelOf));
}

function hasPeriodEnded(cluster: Cluster, members: readonly Member[], deps: FeatureLevelDeps): boolean {
  if (cluster.spec?.upgradeHold?.hours === 0) return true;
  const { untilMs = Infinity } = evaluateUpgradeHold(cluster, members, findCommonLevel(members));
  // After a power cut, every member is returning, although none was marked offline.
  return deps.nowMs() >= Math.max(untilMs, deps.leadingSinceMs + 4 * reportMs);
}
