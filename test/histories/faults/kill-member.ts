import { defineAction } from '../history/action.ts';

export const killMember = defineAction({
  weight: 2,
  choose: (random, model) => model.pickOutage(random),
  perform: ({ member, seconds }, run) =>
    run.fault(
      member,
      'kill -9 musterd',
      seconds,
      () => run.world.killDaemon(member),
      () => run.world.start(member),
    ),
});
