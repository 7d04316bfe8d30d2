import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { describeEntry, type InstancePlanEntry } from '../maintenance/plan.ts';
import { settled, type Step } from '../step.ts';

export interface EvacuationDeps {
  readonly planOf: (member: Member) => readonly InstancePlanEntry[];
}

// The limit of listed instances. It keeps the object small, because every member watches every Member.
const shownMax = 50;

/** Reports what is left of an evacuation or a restore. The maintenance controller does the work. */
export const evacuationProgressStep: Step<Draft<Member>, EvacuationDeps> = {
  run(draft, { planOf }) {
    const left = planOf(draft)
      .filter(({ stage }) => stage !== 'done')
      .toSorted((a, b) => Number(a.stage === 'waiting') - Number(b.stage === 'waiting'));
    const instances = left.slice(0, shownMax).map(describeEntry);
    draft.status.evacuation = left.length === 0 ? undefined : { remaining: left.length, instances };
    return settled;
  },
};

interface EvacuationProgress {
  readonly state: 'Evacuated' | 'Evacuating' | 'Restoring';
  readonly message: string;
}

/** Returns the maintenance state, or undefined if there is none. `Evacuated` guarantees that the host can be switched off. */
export function describeMaintenance(
  member: Draft<Member>,
  isReachable: boolean,
): EvacuationProgress | undefined {
  const { spec, status } = member;
  const isBusy = status.evacuation !== undefined;
  const leaving = { state: 'Evacuating', message: 'Its instances are leaving' } as const;
  if (spec.evacuated !== true) {
    if (!isBusy || !isReachable) return undefined;
    return status.evacuation?.instances?.some(
      ({ action, to }) => action === 'Start' || to === member.metadata.name,
    ) === true
      ? { state: 'Restoring', message: 'Its instances are returning' }
      : leaving;
  }
  if (isBusy) return leaving;
  if (isReachable && status.databaseRole === 'voter' && spec.evacuation?.ignoreQuorum !== true)
    return { state: 'Evacuating', message: 'The database still needs its vote' };
  return { state: 'Evacuated', message: 'Unavailable due to maintenance' };
}
