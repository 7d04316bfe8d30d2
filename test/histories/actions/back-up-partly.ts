import { instances } from '../../../src/api/generated/resources.ts';
import { fillPool } from '../faults/fill-pool.ts';
import { defineAction } from '../history/action.ts';
import { backUp } from './back-up.ts';

/** Takes a backup while the pool of an instance has no space for its snapshots. */
export const backUpPartly = defineAction({
  weight: 0.4,
  choose: (random, model) => model.pickInstance(random),
  async perform({ instance }, run) {
    const { member } = run.observer.get(instances, instance)?.status ?? {};
    if (member !== undefined)
      await Promise.all([fillPool.perform({ member, seconds: 45 }, run), backUp.perform({}, run)]);
  },
});
