import { instances, storagePools } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { build } from '../scene.ts';

/** Deletes a pool and then its only instance, whose records must still be in the trash at the end. */
export const deletePool = defineAction({
  weight: 0.4,
  choose: (_random, model) => (model.isDeclared ? undefined : { pool: model.invent('brief') }),
  async perform({ pool }, run) {
    await run.apply([build('StoragePool', pool, { driver: 'dir' })]);
    await run.muster(`launch busybox on-${pool} --storage ${pool}`);
    await run.accessDisks();
    await run.remove(storagePools, pool);
    const command = await run.muster(`delete --force on-${pool}`);
    run.recording.losses.push({ resource: instances, name: `on-${pool}`, command, to: 'deleted' });
  },
});
