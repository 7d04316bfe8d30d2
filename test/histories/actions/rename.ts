import { isTrue } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const rename = defineAction({
  weight: 3,
  choose(random, model) {
    const instance = model.pickInstance(random, [...model.instances])?.instance;
    const to = model.pickFreeName(random);
    if (instance === undefined || to === undefined) return undefined;
    model.instances.delete(instance);
    model.instances.add((model.focus = to));
    if (model.healable.delete(instance)) model.healable.add(to);
    for (const [volume, user] of model.volumes) if (user === instance) model.volumes.set(volume, to);
    return { instance, to };
  },
  perform: ({ instance, to }, run) =>
    run.muster(`rename ${instance} ${to}`, {
      resource: instances,
      name: to,
      isDone: (one) => isTrue(one?.status, 'Ready'),
    }),
});
