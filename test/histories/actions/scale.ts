import { instanceSets } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const scale = defineAction({
  weight: 3,
  choose(random, model) {
    model.set &&= { ...model.set, replicas: random.pick([0, 1, 1, 2, 2, 3, 3]) };
    return model.set && { replicas: model.set.replicas };
  },
  async perform({ replicas }, run) {
    const { startMs, endMs } = await run.patch(
      instanceSets,
      'web',
      { spec: { replicas } },
      ({ spec }) => spec.replicas === replicas,
    );
    run.recording.intents.push({ source: 'hand', replicas, startMs, endMs });
  },
});
