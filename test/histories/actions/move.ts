import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

export const move = defineAction({
  weight: 5,
  choose(random, model) {
    const chosen = model.pickInstance(random);
    return chosen && { ...chosen, member: random.pick(members), staysPinned: random.next() < 0.5 };
  },
  async perform({ instance, member: chosen, staysPinned }, run) {
    const isThere = run.observer.get(instances, instance)?.status?.member === chosen;
    const member = isThere ? (members.find((other) => other !== chosen) ?? chosen) : chosen;
    await run.muster(`move ${instance} --target ${member}`, {
      resource: instances,
      name: instance,
      isDone: (one) => one?.status?.member === member,
      isRequested: (one) => one?.spec.placement?.member === member,
    });
    if (!staysPinned) await run.patchLive(instances, instance, { spec: { placement: null } });
  },
});
