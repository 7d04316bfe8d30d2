import type { Member } from '../../api/generated/member.ts';
import { discardStraysAnnotation } from '../../api/names.ts';
import { straysOf } from '../../api/healing/strays.ts';
import { settled, type Step } from '../step.ts';

/**
 * Removes a discard request as soon as the host no longer has the stray. The same instance may be adopted and become a stray
 * again later, and the old request must not delete its disk then.
 */
export const pruneDiscardRequestsStep: Step<Member, unknown> = {
  run({ metadata, status }) {
    const { [discardStraysAnnotation]: desired, ...annotations } = metadata.annotations ?? {};
    if (desired === undefined) return settled;
    const strays = new Set(straysOf({ status }).map(({ id }) => id));
    const left = desired.split(',').filter((id) => strays.has(id));
    metadata.annotations =
      left.length === 0 ? annotations : { ...annotations, [discardStraysAnnotation]: left.join(',') };
    return settled;
  },
};
