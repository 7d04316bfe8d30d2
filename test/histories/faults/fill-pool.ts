import { defineAction } from '../history/action.ts';
import { pickSeconds } from '../history/model.ts';
import { members } from '../world.ts';

export const fillPool = defineAction({
  weight: 1,
  choose: (random) => ({ member: random.pick(members), seconds: pickSeconds(random) }),
  perform: ({ member, seconds }, run) =>
    run.fault(
      member,
      'its pool is full',
      seconds,
      () => run.world.setPoolFull(member, true),
      () => run.world.setPoolFull(member, false),
    ),
});
