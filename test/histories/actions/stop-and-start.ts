import { instances } from '../../../src/api/generated/resources.ts';
import { runEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';

export const stopAndStart = defineAction({
  weight: 2,
  choose: (random, model) => model.pickInstance(random),
  async perform({ instance }, run) {
    for (const verb of ['stop', 'start'])
      await runEdit(
        run,
        `${verb} ${instance}`,
        { resource: instances, name: instance, patch: { spec: { running: verb === 'start' } } },
        {
          resource: instances,
          name: instance,
          isDone: (one) => (one?.status?.pid !== undefined) === (verb === 'start'),
        },
      );
  },
});
