import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';
import { build, buildVolumeDevice, served, standbySeconds } from '../scene.ts';

export const apply = defineAction({
  weight: 2,
  opening: 4,
  isAlways: true,
  choose(random, model) {
    const instance = model.pickFreeName(random);
    // One name stays free for a rename or a restore.
    if (instance === undefined || model.instances.size >= 4) return undefined;
    const volume = pickAny(
      random,
      ['v1', 'v2', 'v3', undefined].filter((one) => model.volumes.get(one ?? '') === undefined),
    );
    model.instances.add(instance);
    if (volume !== undefined) model.volumes.set(volume, instance);
    const disk = random.pick(['local', 'standby', 'standby', 'shared']);
    if (disk === 'local') model.healable.delete(instance);
    else model.healable.add(instance);
    return { instance, volume, disk, isServed: random.next() < 0.4 };
  },
  async perform({ instance, volume, disk, isServed }, run) {
    const pool = disk === 'shared' ? run.world.sharedPool : 'local';
    const spec = {
      image: 'busybox',
      devices: {
        root: { type: 'disk', disk: { path: '/', pool } },
        ...(volume !== undefined && buildVolumeDevice(volume)),
      },
      ...(disk === 'standby' && { standby: { everySeconds: standbySeconds }, mustSurvive: {} }),
    };
    if (volume !== undefined) await run.apply([build('StorageVolume', volume, { pool })]);
    await run.apply([build('Instance', instance, spec, isServed ? served : undefined)]);
  },
});
