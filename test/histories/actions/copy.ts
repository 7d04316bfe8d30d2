import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

/** Copies an instance with its volumes, and starts the copy, so that it writes. */
export const copy = defineAction({
  weight: 1,
  choose: (random, model) => model.pickInstance(random, [...model.instances]),
  async perform({ instance }, run) {
    if (run.observer.get(instances, 'w') !== undefined) {
      const command = await run.muster('delete --force w');
      run.recording.losses.push({ resource: instances, name: 'w', command, to: 'deleted' });
      return;
    }
    const isDone = (one: object | undefined): boolean => one !== undefined;
    const { outcome } = await run.muster(`copy ${instance} w`, { resource: instances, name: 'w', isDone });
    if (outcome !== 'succeeded') return;
    for (const { disk } of Object.values(run.observer.get(instances, 'w')?.spec.devices ?? {})) {
      const { volume = 'w-', readOnly } = disk ?? {};
      const isShared = run.observer.get(storageVolumes, volume)?.spec.shared === true;
      if (!volume.startsWith('w-') && readOnly !== true && !isShared)
        run.report(2, 'second writer', `the copy of ${instance} writes to its volume ${volume}`);
    }
    await run.muster('start w');
  },
});
