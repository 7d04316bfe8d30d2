import * as kinds from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

export default defineAction({
  weight: 3,
  choose(random, { evacuated }) {
    const [member = random.pick(members)] = evacuated;
    const isReturning = evacuated.delete(member);
    if (!isReturning) evacuated.add(member);
    return { member, isReturning };
  },
  perform: ({ member, isReturning }, run) =>
    run.muster(`cluster ${isReturning ? 'restore' : 'evacuate'} ${member} --yes`, {
      resource: kinds.members,
      name: member,
      isDone: (one) => one?.status?.state === (isReturning ? 'Online' : 'Evacuated'),
    }),
});
