import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';
import { cutOff } from './cut-off.ts';
import { powerOff } from './power-off.ts';

/** The thresholds of the scene and the wait for the leases, with some time to spare. */
const seconds = 70;

/** The host of an instance fails, until the instance has been healed if it can be. */
export const failHost = defineAction({
  weight: 3,
  choose(random, model) {
    const chosen = pickAny(random, model.healable) ?? model.pickInstance(random)?.instance;
    if (chosen === undefined || !model.mayBeDown(random, seconds)) return undefined;
    // Otherwise most of the history would pass before the healing.
    model.waitMs = random.pick([0, 45_000, 50_000, 55_000, 75_000]);
    return { instance: chosen, isCut: random.next() < 0.5 };
  },
  async perform({ instance, isCut }, run) {
    const { member } = run.observer.get(instances, instance)?.status ?? {};
    if (member !== undefined) await (isCut ? cutOff : powerOff).perform({ member, seconds }, run);
  },
});
