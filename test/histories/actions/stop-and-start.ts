import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export default defineAction({
  weight: 2,
  choose: (random, model) => model.pickInstance(random),
  async perform({ instance }, run) {
    for (const [verb, state] of [
      ['stop', 'Stopped'],
      ['start', 'Running'],
    ])
      await run.muster(`${verb} ${instance}`, {
        resource: instances,
        name: instance,
        isDone: (one) => one?.status?.state === state,
      });
  },
});
