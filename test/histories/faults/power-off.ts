import { defineAction } from '../history/action.ts';

export const powerOff = defineAction({
  weight: 2,
  choose: (random, model) => model.pickOutage(random),
  perform: ({ member, seconds }, run) =>
    run.fault(
      member,
      'the host loses power',
      seconds,
      () => run.world.powerOff(member),
      () => run.world.start(member),
      { isLoss: true },
    ),
});
