import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { outlive } from '../declared/outlive.ts';
import { defineAction } from '../history/action.ts';
import { build } from '../scene.ts';

export const expireSnapshot = defineAction({
  weight: 0.6,
  needsManifests: true,
  choose(random, model) {
    const chosen = model.pickInstance(random);
    return chosen && { ...chosen, snapshot: model.invent('brief') };
  },
  perform({ instance, snapshot }, run) {
    const spec = {
      of: { kind: 'Instance', name: instance },
      expiresAt: formatTimestamp(Date.now() + 10_000),
    };
    return outlive(run, instance, build('Snapshot', `${instance}.${snapshot}`, spec));
  },
});
