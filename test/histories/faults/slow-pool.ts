import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

export const slowPool = defineAction({
  weight: 0.6,
  choose: (random) => ({ member: random.pick(members), seconds: random.pick([10, 45]) }),
  perform({ member, seconds }, run) {
    const set = (isSlow: boolean) => () => Promise.try(() => run.world.setPoolSlow?.(member, isSlow));
    return run.fault(member, 'its snapshots are slow', seconds, set(true), set(false));
  },
});
