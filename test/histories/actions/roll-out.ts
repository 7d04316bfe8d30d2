import { instanceSets } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export default defineAction({
  weight: 3,
  choose(_random, model) {
    model.set &&= { ...model.set, release: model.invent('v') };
    return model.set && { release: model.set.release };
  },
  async perform({ release }, run) {
    const patch = { spec: { template: { spec: { config: { 'environment.RELEASE': release } } } } };
    const { startMs, endMs } = await run.patch(instanceSets, 'web', patch, ({ spec }) =>
      JSON.stringify(spec).includes(`"${release}"`),
    );
    run.recording.wishes.push({ source: 'hand', release, startMs, endMs });
  },
});
