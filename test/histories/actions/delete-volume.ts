import { storageVolumes } from '../../../src/api/generated/resources.ts';
import { runEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';

export const deleteVolume = defineAction({
  weight: 1,
  choose(random, { volumes }) {
    const volume = pickAny(random, volumes.keys());
    if (volumes.get(volume ?? '') === undefined) volumes.delete(volume ?? '');
    return volume === undefined ? undefined : { volume };
  },
  async perform({ volume }, run) {
    const pool = run.observer.get(storageVolumes, volume)?.spec.pool ?? 'local';
    const command = await runEdit(run, `storage volume delete ${pool} ${volume}`, {
      resource: storageVolumes,
      name: volume,
      patch: null,
    });
    run.recording.losses.push({ resource: storageVolumes, name: volume, command, to: 'deleted' });
  },
});
