import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const rebuild = defineAction({
  weight: 1,
  choose: (random, model) => model.pickInstance(random),
  async perform({ instance }, run) {
    const command = await run.muster(`rebuild --force ${instance}`);
    run.recording.losses.push({ resource: instances, name: instance, command, to: 'empty' });
  },
});
