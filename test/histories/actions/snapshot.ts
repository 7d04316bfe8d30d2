import { isTrue } from '../../../src/api/conditions.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const takeSnapshot = defineAction({
  weight: 2,
  isAlways: true,
  choose(random, model) {
    const chosen = model.pickInstance(random);
    if (chosen !== undefined)
      model.snapshots.push({ ...chosen, snapshot: model.invent(random.pick(['s', 'whole'])) });
    return chosen && model.snapshots.at(-1);
  },
  async perform({ instance, snapshot }, run) {
    const taken = { startMs: performance.now(), endMs: Infinity };
    run.recording.snapshots.set(snapshot, taken);
    const flags = snapshot.startsWith('whole') ? '' : ' --without-volumes';
    const { outcome, endMs } = await run.muster(`snapshot ${instance} ${snapshot}${flags}`, {
      resource: snapshots,
      name: `${instance}.${snapshot}`,
      isDone: (one) => isTrue(one?.status, 'Ready'),
      isRequested: (one) => one !== undefined,
    });
    if (outcome === 'succeeded') taken.endMs = endMs;
  },
});
