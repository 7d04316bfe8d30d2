import { progressingReason } from '../../api/cluster/git.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import {
  cannotRepairReason,
  isRepairWanted,
  repairWaitingReason,
  satisfiedCondition,
  violatedReason,
} from '../../api/placement/group-repair.ts';
import type { Draft } from '../draft.ts';
import type { RebalanceDeps } from '../maintenance/rebalance.ts';
import { blocked, type Outcome, type Step } from '../step.ts';
import { findGroupViolation } from './find-violation.ts';
import { findPassingCause, planGroupRepair } from './plan-repair.ts';

export interface SatisfiedDeps {
  readonly maintenance: RebalanceDeps;
}

const repairReasons = {
  impossible: cannotRepairReason,
  moving: progressingReason,
  waiting: repairWaitingReason,
} as const;
// Capacity, budgets and the start of a move cause no event for the group.
const recheckMs = 5_000;

/** Reports whether the placed instances keep the policy, and how far a repair has come. The maintenance controller moves them. */
export const groupSatisfiedStep: Step<Draft<PlacementGroup>, SatisfiedDeps> = {
  condition: satisfiedCondition,
  progressReasons: [satisfiedCondition, 'Permissive', progressingReason],
  run(group, { maintenance }): Outcome {
    const { spec } = group;
    const instances = maintenance.instancesOfGroup(group);
    const violation = findGroupViolation(spec, instances, maintenance.getMember);
    if (violation === undefined) return { kind: 'settled', message: 'its instances keep the policy' };
    if (spec.rigor !== 'strict')
      return { kind: 'settled', reason: 'Permissive', message: `as its rigor allows, ${violation.message}` };
    const passing = findPassingCause(instances, maintenance);
    if (passing !== undefined)
      return {
        kind: 'waiting',
        reason: progressingReason,
        message: `${violation.message}; ${passing}`,
        recheckMs,
      };
    const repair = isRepairWanted(group, maintenance.rebalancing().enabled)
      ? planGroupRepair(group, maintenance)
      : undefined;
    if (repair === undefined)
      return blocked(
        violatedReason,
        `${violation.message}; "muster cluster balance" shows whether moves can repair it`,
      );
    const message = `${violation.message}; ${repair.message}`;
    return { kind: 'waiting', reason: repairReasons[repair.state], message, recheckMs };
  },
};
