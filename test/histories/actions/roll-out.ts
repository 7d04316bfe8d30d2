import { instanceSets } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

/** Changes the template. Now and then the new one never becomes ready, until the next change. */
export const rollOut = defineAction({
  weight: 3,
  choose(random, model) {
    model.set &&= { ...model.set, release: model.invent('v') };
    return model.set && { release: model.set.release, isBroken: random.next() < 0.15 };
  },
  async perform({ release, isBroken }, run) {
    const spec = {
      config: { 'environment.RELEASE': release },
      readiness: isBroken ? { command: ['false'] } : null,
    };
    const { startMs, endMs } = await run.patch(instanceSets, 'web', { spec: { template: { spec } } }, (set) =>
      JSON.stringify(set.spec).includes(`"${release}"`),
    );
    run.recording.intents.push({ source: 'hand', release, startMs, endMs });
  },
});
