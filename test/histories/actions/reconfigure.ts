import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

/** Changes a declared setting, so that a restore brings back another value than the manifest has. */
export const reconfigure = defineAction({
  weight: 3,
  isAlways: true,
  needsManifests: true,
  choose(random, model) {
    const chosen = model.pickInstance(random, [...model.instances]);
    return chosen && { ...chosen, revision: model.invent('c') };
  },
  perform: ({ instance, revision }, run) =>
    run.patch(instances, instance, { spec: { config: { 'user.revision': revision } } }),
});
