// After an upgrade, a cluster keeps its feature level for a while, so that the previous release can be installed again.
import { isTrue } from '../conditions.ts';
import { formatTimestamp } from '../formats/timestamp.ts';
import type { Cluster } from '../generated/cluster.ts';
import type { Member, MemberStatusFeatureLevels } from '../generated/member.ts';
import { finishUpgradeCommand, baseLevel, type FeatureLevels } from './feature-level.ts';
import { listFeaturesBetween } from './features.ts';
import { listJoinedMembers } from './member-state.ts';

const defaultHoldHours = 7 * 24;

export interface UpgradeHold {
  /** The level of the new release. */
  readonly level: number;
  /** The members that have not reported that level. */
  readonly outdated: readonly string[];
  readonly offline: readonly string[];
  /** See `listUpgradeBlockers`. */
  readonly blockers: readonly string[];
  /** The spec asks for the end of the hold. */
  readonly isFinishing: boolean;
  /** When the period ends. Undefined while a member is outdated, or if the period is unlimited. */
  readonly untilMs: number | undefined;
  readonly message: string;
}

/** Returns 0 for a member that has not reported yet, because it could run any release. */
export function newestLevelOf({ status }: Member): number {
  return status?.featureLevels?.newest ?? 0;
}

/** Returns what keeps the cluster below `level`. */
export function evaluateUpgradeHold(
  { spec, status }: Cluster,
  members: readonly Member[],
  level: number,
  blockers: readonly string[] = status?.upgradeHold?.blockers ?? [],
): UpgradeHold {
  const joined = listJoinedMembers(members);
  const outdated = joined
    .filter((member) => newestLevelOf(member) < level)
    .map(nameOf)
    .toSorted();
  const offline = joined
    .filter((member) => !isTrue(member.status, 'Online'))
    .map(nameOf)
    .toSorted();
  const hours = spec?.upgradeHold?.hours ?? defaultHoldHours;
  const sinceMs = Math.max(...joined.map((member) => Date.parse(member.status?.featureLevels?.since ?? '')));
  const isFinishing = hours === 0 || spec?.upgradeHold?.finish?.level === level;
  const hasEnd = !isFinishing && outdated.length === 0 && hours >= 0 && Number.isFinite(sinceMs);
  const hold = {
    level,
    outdated,
    offline,
    blockers,
    isFinishing,
    untilMs: hasEnd ? sinceMs + hours * 3_600_000 : undefined,
  };
  return { ...hold, message: `the feature level is held at ${status?.featureLevel} ${describeEnd(hold)}` };
}

function describeEnd(hold: Omit<UpgradeHold, 'message'>): string {
  const { outdated, offline, blockers, isFinishing, untilMs } = hold;
  if (blockers.length > 0 && outdated.length === 0) return `at least as long as ${blockers.join(', and ')}`;
  if (isFinishing) {
    const awaited = [...new Set([...outdated, ...offline])].join(', ') || 'their heartbeats';
    return `only until every member is online with the new release, as spec.upgradeHold requests; waiting for ${awaited}`;
  }
  if (outdated.length > 0) return `until these members report the new release: ${outdated.join(', ')}`;
  const end = `until ${untilMs === undefined ? 'the upgrade is finished' : formatTimestamp(untilMs)}`;
  return offline.length === 0 ? end : `${end}, and while a member is offline: ${offline.join(', ')}`;
}

function nameOf({ metadata }: Member): string {
  return metadata.name;
}

export interface UpgradeHoldReport extends UpgradeHold {
  readonly waiting: readonly string[];
  readonly advice: string;
}

/** For clients. Reads the members too, because `status.upgradeHold` may be missing or stale while they are upgraded. */
export function findUpgradeHold(
  cluster: Cluster | undefined,
  members: readonly Member[],
): UpgradeHoldReport | undefined {
  const { featureLevel = Infinity, upgradeHold } = cluster?.status ?? {};
  const level = Math.max(...listJoinedMembers(members).map(newestLevelOf));
  if (cluster === undefined || level <= featureLevel) return undefined;
  const hold = evaluateUpgradeHold(cluster, members, level);
  const advice = hold.isFinishing
    ? 'to keep the hold, remove that request with: kubectl edit cluster cluster'
    : `the previous release can still be installed; to end the hold once all members are upgraded, run: ${finishUpgradeCommand}`;
  return { ...hold, waiting: upgradeHold?.waiting ?? listFeaturesBetween(featureLevel, level), advice };
}

/** Returns what a member reports in `status.featureLevels`. Every release replaces that field, so a downgrade resets `since`. */
export function buildFeatureLevelsStatus(
  own: FeatureLevels,
  reported: MemberStatusFeatureLevels | undefined,
  cluster: Cluster | undefined,
  nowMs: number,
): MemberStatusFeatureLevels {
  const { featureLevel = Infinity, upgradeHold } = cluster?.status ?? {};
  if (own.newest <= Math.max(featureLevel, baseLevel)) return { ...own };
  // A leader of 0.4.0 raises the level to what the members last reported, unless `upgradeHold` makes that write invalid.
  if (featureLevel <= baseLevel && upgradeHold === undefined) return { ...own, newest: baseLevel };
  const since = reported?.newest === own.newest ? reported.since : undefined;
  return { ...own, since: since ?? formatTimestamp(nowMs) };
}
