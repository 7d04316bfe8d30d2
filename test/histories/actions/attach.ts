import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { runEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';
import { buildVolumeDevice } from '../scene.ts';

export const attach = defineAction({
  weight: 2,
  choose(random, model) {
    const volume = pickAny(random, model.volumes.keys());
    const instance = pickAny(random, model.instances);
    if (volume === undefined || instance === undefined) return undefined;
    const user = model.volumes.get(volume);
    // Now and then, a volume gets a second user.
    const isDetaching = user !== undefined && random.next() < 0.8;
    model.volumes.set(volume, isDetaching ? undefined : instance);
    return { volume, instance: isDetaching ? user : instance, isDetaching };
  },
  async perform({ volume, instance, isDetaching }, run) {
    const hasWriter = run.observer.list(instances).some(({ spec }) => spec.devices?.[volume] !== undefined);
    if (hasWriter && !isDetaching)
      await run.patch(storageVolumes, volume, { spec: { shared: true } }, ({ spec }) => spec.shared === true);
    const pool = run.observer.get(storageVolumes, volume)?.spec.pool ?? 'local';
    const line = isDetaching
      ? `detach ${pool} ${volume} ${instance}`
      : `attach ${pool} ${volume} ${instance} /${volume}`;
    const patch = { spec: { devices: isDetaching ? { [volume]: null } : buildVolumeDevice(volume) } };
    await runEdit(
      run,
      `storage volume ${line}`,
      { resource: instances, name: instance, patch },
      {
        resource: instances,
        name: instance,
        isDone: (one) =>
          Object.values(one?.spec.devices ?? {}).some(({ disk }) => disk?.volume === volume) !== isDetaching,
      },
    );
  },
});
