import { instances } from '../../../src/api/generated/resources.ts';
import { outlive } from '../declared/outlive.ts';
import { defineAction } from '../history/action.ts';
import { build } from '../scene.ts';

/** Declares a restart with a TTL, which must run only once. */
export const expireOperation = defineAction({
  weight: 0.6,
  needsManifests: true,
  choose(random, model) {
    const chosen = model.pickInstance(random);
    return chosen && { ...chosen, name: model.invent('once') };
  },
  async perform({ instance, name }, run) {
    const spec = { action: 'Restart', of: { kind: 'Instance', name: instance }, ttlSecondsAfterFinished: 3 };
    const deletedMs = (await outlive(run, instance, build('Operation', name, spec))) ?? Infinity;
    const hasRunAgain = run.observer
      .listChanges(instances)
      .some(
        ({ atMs, before, after }) =>
          atMs > deletedMs &&
          before?.status?.operation?.name !== name &&
          after?.status?.operation?.name === name,
      );
    if (hasRunAgain) run.report(9, 'ran again', `Operation ${name} has restarted ${instance} a second time`);
  },
});
