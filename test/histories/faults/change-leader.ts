import { defineAction } from '../history/action.ts';

export const changeLeader = defineAction({
  weight: 2,
  choose: () => ({}),
  async perform(_args, run) {
    const leader = run.world.findLeader();
    if (leader !== undefined)
      await run.fault(
        leader,
        'it stops being the leader',
        0,
        () => run.world.changeLeader(),
        () => Promise.resolve(),
      );
  },
});
