import { cpSync, existsSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { namespaces } from '../../../src/api/builtin.ts';
import { images, instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { toManifest } from '../history/apply-object.ts';
import { build, buildVolumeDevice } from '../scene.ts';

/** Creates a namespace with an instance, and deletes it. The objects have its name, because the observer tells them apart by name. */
export const deleteNamespace = defineAction({
  weight: 1,
  choose: (random, model) => ({
    name: model.invent('t'),
    isShared: random.next() < 0.3,
    hasVolume: random.next() < 0.4,
    // Its item is then in the namespace, and has to move to muster-system.
    isDeletedFirst: random.next() < 0.4,
    afterMs: random.pick([0, 500, 3_000, 10_000]),
  }),
  async perform({ name, isShared, hasVolume, isDeletedFirst, afterMs }, run) {
    const { observer, recording, world } = run;
    const image = observer.get(images, 'busybox');
    const imports = path.join(world.directory, 'n1', 'import');
    if (image === undefined || !existsSync(imports)) return;
    cpSync(path.join(imports, 'default'), path.join(imports, name), { recursive: true });
    const pool = isShared ? world.sharedPool : 'local';
    const devices = {
      root: { type: 'disk', disk: { path: '/', pool } },
      ...(hasVolume && buildVolumeDevice(name)),
    };
    const objects = [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      build('Image', name, image.spec),
      ...(hasVolume ? [build('StorageVolume', name, { pool })] : []),
      build('Instance', name, { image: name, profiles: [], devices }),
    ];
    await run.apply(objects, name);
    for (let left = 30; left > 0 && observer.get(instances, name)?.status?.state !== 'Running'; left -= 1)
      await sleep(500);
    await run.accessDisks();
    await sleep(afterMs);
    for (const object of objects.toReversed())
      await run.manifests?.withdraw(toManifest(object).resource, name);
    if (isDeletedFirst) {
      const command = await run.muster(`delete --force ${name} -n ${name}`);
      recording.losses.push({ resource: instances, name, command, to: 'deleted' });
    }
    const command = await run.remove(namespaces, name);
    for (const resource of [instances, storageVolumes])
      recording.losses.push({ resource, name, command, to: 'deleted' });
  },
});
