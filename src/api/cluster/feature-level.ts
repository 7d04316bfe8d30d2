/**
 * A release's capabilities, as a number that only rises. A cluster's level is at most that of its oldest member. A
 * release stores or sends something that its predecessor cannot read only once the cluster has reached its level.
 */
export interface FeatureLevels {
  /** The highest level that this release supports. */
  readonly newest: number;
  /** The lowest level whose stores and backups this release opens. */
  readonly oldest: number;
}

/** The levels of this release. `features.ts` and `apiserver/admission/feature-level.ts` list what each level above `baseLevel` added. */
export const ownFeatureLevels: FeatureLevels = { newest: 8, oldest: 1 };

/**
 * The lowest level at which this release writes. Its leader raises a cluster to it at once, which blocks the members of
 * older releases. Higher levels wait: see `upgrade-hold.ts`.
 */
export const baseLevel = 5;

export const finishUpgradeCommand = 'muster cluster upgrade --finish';

/** Explains a refusal; completes "spec.field …". */
export function describeMissingLevel(needed: number, present: number | undefined): string {
  return `needs feature level ${needed}, and the cluster's is ${present ?? 'unknown'}; upgrade all members, then run "${finishUpgradeCommand}"`;
}

/** Why a release with these levels cannot work in a cluster of that level; completes "Muster 1.2 …". */
export function findLevelProblem(levels: FeatureLevels, clusterLevel: number): string | undefined {
  if (levels.newest < clusterLevel) {
    return `is older than the other members (feature level ${levels.newest}, the cluster's is ${clusterLevel}): upgrade it`;
  }
  if (levels.oldest > clusterLevel) {
    return `is too new for the other members (it needs feature level ${levels.oldest}, the cluster's is ${clusterLevel}): upgrade the others first, one release at a time`;
  }
  return undefined;
}
