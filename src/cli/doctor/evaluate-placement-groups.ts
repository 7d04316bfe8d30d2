import { progressingReason } from '../../api/cluster/git.ts';
import { findCondition } from '../../api/conditions.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { satisfiedCondition, violatedReason } from '../../api/placement/group-repair.ts';
import { keyOf } from '../../api/resource.ts';
import { warning, type Finding } from './finding.ts';

export function evaluatePlacementGroups(groups: readonly PlacementGroup[]): readonly Finding[] {
  return groups.flatMap((group) => {
    const satisfied = findCondition(group.status, satisfiedCondition);
    if (satisfied?.status !== 'False' || satisfied.reason === progressingReason) return [];
    const help =
      satisfied.reason === violatedReason
        ? 'muster cluster balance'
        : `kubectl describe placementgroup ${group.metadata.name} -n ${group.metadata.namespace ?? ''}`;
    return warning(`PlacementGroup ${keyOf(group)}`, satisfied.message, help);
  });
}
