import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import cutOff from './cut-off.ts';
import powerOff from './power-off.ts';

/** The host of an instance fails, until the instance has been healed if it can be. */
export default defineAction({
  weight: 2,
  choose(random, model) {
    const chosen = model.pickInstance(random);
    return chosen && model.mayBeDown(random, 90) ? { ...chosen, isCut: random.next() < 0.5 } : undefined;
  },
  async perform({ instance, isCut }, run) {
    const { member } = run.observer.get(instances, instance)?.status ?? {};
    if (member !== undefined) await (isCut ? cutOff : powerOff).perform({ member, seconds: 90 }, run);
  },
});
