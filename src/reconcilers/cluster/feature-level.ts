import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { isOnline } from '../member/availability.ts';
import { settled, type Step } from '../step.ts';

export interface FeatureLevelDeps {
  readonly listMembers: () => readonly Member[];
}

/**
 * Raises the cluster's feature level once every online member supports a higher one, and never lowers it. Offline members are
 * not waited for: one that returns with too old a release is Blocked until it is upgraded.
 */
export const featureLevelStep: Step<Draft<Cluster>, FeatureLevelDeps> = {
  run({ status }, { listMembers }) {
    const levels = listMembers()
      .filter(isOnline)
      .map((member) => member.status?.featureLevels?.newest);
    const known = levels.filter((level) => level !== undefined);
    // A member that has not reported its feature levels yet could run an old release.
    if (known.length === 0 || known.length < levels.length) return settled;
    status.featureLevel = Math.max(status.featureLevel ?? 0, Math.min(...known));
    return settled;
  },
};
