import { defineAction } from '../history/action.ts';
import { buildSet } from '../scene.ts';

export const applySet = defineAction({
  weight: 1,
  opening: 4,
  choose(random, model) {
    if (model.set !== undefined) return undefined;
    const strategy = random.pick(['InPlace', 'Replace', 'Replace'] as const);
    return (model.set = {
      replicas: random.between(1, 3),
      release: 'v0',
      strategy,
      hasStandby: random.next() < 0.3,
    });
  },
  async perform(shape, run) {
    const { startMs, endMs } = await run.apply([buildSet(shape)]);
    run.recording.intents.push({ source: 'hand', ...shape, startMs, endMs });
  },
});
