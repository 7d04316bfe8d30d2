import { instances } from '../../../src/api/generated/resources.ts';
import { tryEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';

/** Moves a root disk from one local pool to the other. */
export const moveToPool = defineAction({
  weight: 1,
  choose: (random, model) => model.pickInstance(random, [...model.instances]),
  async perform({ instance }, run) {
    const from = run.observer.get(instances, instance)?.spec.devices?.['root']?.disk?.pool ?? 'local';
    const pool = { local: 'second', second: 'local' }[from];
    if (pool === undefined) return;
    const patch = { spec: { devices: { root: { disk: { pool } } } } };
    await tryEdit(
      run,
      `move ${instance} --storage ${pool}`,
      { resource: instances, name: instance, patch, isLasting: true },
      {
        resource: instances,
        name: instance,
        isDone: (one) => one?.spec.devices?.['root']?.disk?.pool === pool,
      },
    );
  },
});
