import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const restart = defineAction({
  weight: 3,
  choose: (random, model) => model.pickInstance(random),
  perform({ instance }, run) {
    const before = run.observer.get(instances, instance)?.status;
    return run.muster(`restart ${instance}`, {
      resource: instances,
      name: instance,
      isDone: (one) =>
        one?.status?.state === 'Running' &&
        (one.status.pid !== before?.pid || one.status.member !== before?.member),
    });
  },
});
