import { networkForwards } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { served } from '../scene.ts';

/** Declares a reference to an instance, which a rename then rewrites. */
export const nameTarget = defineAction({
  weight: 1,
  opening: 2,
  needsManifests: true,
  choose: (random, model) => model.pickInstance(random, [...model.instances]),
  perform: ({ instance }, run) =>
    run.patch(networkForwards, 'www', {
      spec: { targets: [{ instanceSelector: { matchLabels: served } }, { instance }] },
    }),
});
