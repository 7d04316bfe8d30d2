import type { Member } from '../../api/generated/member.ts';
import { discardAnnotation } from '../../api/names.ts';
import { straysOf } from '../../api/healing/strays.ts';
import { settled, type Step } from '../step.ts';

/**
 * Takes back the request to discard a stray as soon as its host has none of it. The same instance may be adopted, and be
 * lost again some day: then nobody has said that its disk may go.
 */
export const discards: Step<Member, unknown> = {
  run({ metadata, status }) {
    const { [discardAnnotation]: desired, ...annotations } = metadata.annotations ?? {};
    if (desired === undefined) return settled;
    const strays = new Set(straysOf({ status }).map(({ id }) => id));
    const left = desired.split(',').filter((id) => strays.has(id));
    metadata.annotations =
      left.length === 0 ? annotations : { ...annotations, [discardAnnotation]: left.join(',') };
    return settled;
  },
};
