import { defineAction } from '../history/action.ts';
import { pickSeconds } from '../history/model.ts';
import { members } from '../world.ts';

export default defineAction({
  weight: 1,
  choose: (random) => ({ member: random.pick(members), seconds: pickSeconds(random) }),
  perform: ({ member, seconds }, run) =>
    run.fault(
      member,
      'it is cut off from the other members',
      seconds,
      () => run.world.setCutOff(member, true),
      () => run.world.setCutOff(member, false),
    ),
});
