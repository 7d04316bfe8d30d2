/**
 * A release's capabilities, as a number that only rises. A cluster runs at the level of its oldest member. A release
 * stores or sends something that its predecessor cannot read only once the cluster has reached its level.
 */
export interface FeatureLevels {
  /** The highest level that this release supports. */
  readonly newest: number;
  /** The lowest level that this release supports. */
  readonly oldest: number;
}

/** The levels of this release. `apiserver/admission/feature-level.ts` lists what each level added. */
export const ownFeatureLevels: FeatureLevels = { newest: 5, oldest: 1 };

/** From this level on, every member honors `status.claim`, reports `Serving` and applies the MAC address seed. */
export const claimsLevel = 5;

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
