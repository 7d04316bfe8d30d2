import { instances } from '../../../src/api/generated/resources.ts';
import { runEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';

export const deleteInstance = defineAction({
  weight: 2,
  choose(random, model) {
    const chosen = model.pickInstance(random);
    for (const names of [model.instances, model.healable]) names.delete(chosen?.instance ?? '');
    for (const [volume, user] of model.volumes)
      if (user === chosen?.instance) model.volumes.set(volume, undefined);
    return chosen;
  },
  async perform({ instance }, run) {
    const { uid } = run.observer.get(instances, instance)?.metadata ?? {};
    const edit = { resource: instances, name: instance, patch: null };
    const command = await runEdit(run, `delete --force ${instance}`, edit, {
      resource: instances,
      name: instance,
      isDone: (one) => one === undefined || one.metadata.uid !== uid,
      isRequested: (one) =>
        one?.metadata.deletionTimestamp !== undefined && one.metadata.ownerReferences === undefined,
    });
    run.recording.losses.push({ resource: instances, name: instance, command, to: 'deleted' });
  },
});
