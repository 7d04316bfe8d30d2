import { defineAction } from '../history/action.ts';

export const cutOff = defineAction({
  weight: 2,
  choose: (random, model) => model.pickOutage(random),
  perform: ({ member, seconds }, run) =>
    run.fault(
      member,
      'it is cut off from the other members',
      seconds,
      () => run.world.setCutOff(member, true),
      () => run.world.setCutOff(member, false),
      { isLoss: true },
    ),
});
