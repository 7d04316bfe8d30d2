import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

/** Restarts the controllers or a host agent just after one of their next writes. */
export const crashBetweenWrites = defineAction({
  weight: 2,
  choose: (random) => ({
    member: random.pick([...members, 'leader', 'leader']),
    writes: random.between(1, 12),
  }),
  async perform({ member: chosen, writes }, run) {
    const { world, ending } = run;
    const member = chosen === 'leader' ? world.findLeader() : chosen;
    if (member === undefined) return;
    const startMs = performance.now();
    await world.awaitWrites(member, writes, ending.signal);
    if (run.recording.disasters.some(({ endMs }) => endMs >= startMs)) return;
    await run.fault(
      member,
      'kill -9 musterd after a write',
      1,
      () => world.killDaemon(member),
      () => world.start(member),
    );
  },
});
