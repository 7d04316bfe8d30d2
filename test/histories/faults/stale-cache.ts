import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

const plurals = [
  'instances',
  'instances',
  'instancesets',
  'members',
  'operations',
  'snapshots',
  'storagevolumes',
];

export const staleCache = defineAction({
  weight: 3,
  choose: (random) => ({
    member: random.pick([...members, 'leader', 'leader']),
    plural: random.pick(plurals),
    seconds: random.between(1, 24),
  }),
  async perform({ member: chosen, plural, seconds }, run) {
    const member = chosen === 'leader' ? run.world.findLeader() : chosen;
    if (member === undefined) return;
    const delay = (): Promise<void> => run.world.delayWatches(member, plural, seconds * 1_000);
    await run.fault(member, `its watches of ${plural} lag`, seconds, delay, () => Promise.resolve());
  },
});
