import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { settled, type Step } from '../step.ts';
import type { FinalizerDeps } from './finalizer.ts';

/** Drops `spec.placement.member` when that member is removed while the instance is on another one. */
export const unpinFromRemovedMemberStep: Step<Instance, Pick<FinalizerDeps, 'hasMember'>> = {
  run({ metadata, spec: { placement }, status }, { hasMember }) {
    if (placement?.member === undefined || hasMember(placement.member)) return settled;
    if (status?.member === undefined || status.member === placement.member) return settled;
    // The member existed when this spec was resolved. A name that never existed is a mistake, which `Resolved` reports.
    const verdict = findCondition(status, 'Resolved');
    const wasResolved = verdict?.observedGeneration === metadata.generation && verdict?.status === 'True';
    // An earlier release kept `spec.placement.member` after it had evacuated and removed that member.
    if (wasResolved || status.lastMove?.from === placement.member) delete placement.member;
    return settled;
  },
};
