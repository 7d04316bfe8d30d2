import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { build } from '../scene.ts';

export const launch = defineAction({
  weight: 2,
  choose(random, model) {
    const instance = model.pickFreeName(random);
    if (instance === undefined || model.instances.size >= 4) return undefined;
    model.instances.add(instance);
    return { instance };
  },
  async perform({ instance }, run) {
    const { outcome } = await run.muster(`launch busybox ${instance}`, {
      resource: instances,
      name: instance,
      isDone: (one) => one?.status?.state === 'Running',
    });
    if (
      outcome === 'succeeded' &&
      run.manifests !== undefined &&
      run.observer.get(instances, instance) !== undefined
    )
      await run.apply([build('Instance', instance, { image: 'busybox' })]);
  },
});
