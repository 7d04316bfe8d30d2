import { isWitness } from '../../../src/api/cluster/witness.ts';
import { instances, members as memberResource } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { grantedPath } from '../scene.ts';
import { members } from '../world.ts';

export const connect = defineAction({
  weight: 0,
  perSecond: 0.5,
  choose: (random) => ({ member: random.pick(members) }),
  async perform({ member }, { world, observer, recording: { probes } }) {
    // A witness has no networks.
    if (!isWitness(observer.get(memberResource, member)))
      probes.push({
        atMs: performance.now(),
        kind: 'forward',
        name: member,
        isReached: await world.askForward(member),
      });
    for (const instance of observer.list(instances)) {
      const atMs = performance.now();
      const isReached = await world.isExposed(instance);
      if (isReached !== undefined)
        probes.push({ atMs, kind: 'guarded port', name: instance.metadata.name, isReached });
    }
    for (const { name, mounts } of await world.listGuests())
      probes.push({
        atMs: performance.now(),
        kind: 'granted directory',
        name,
        isReached: mounts.has(grantedPath),
      });
  },
});
