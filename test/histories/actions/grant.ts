import path from 'node:path';

import { instances, clusters } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';
import { grantedPath } from '../scene.ts';

/** Grants or revokes a host directory, and gives it to an instance in either case. */
export const grant = defineAction({
  weight: 1,
  choose: (random, model) => ({ instance: pickAny(random, model.instances), isGranted: random.next() < 0.6 }),
  async perform({ instance, isGranted }, run) {
    const source = path.join(run.world.directory, 'granted');
    await run.patch(clusters, 'cluster', {
      spec: { hostAccess: isGranted ? [{ instances: ['default/*'], paths: [source] }] : null },
    });
    const granted = { type: 'disk', disk: { source, path: grantedPath } };
    if (instance !== undefined) await run.patch(instances, instance, { spec: { devices: { granted } } });
  },
});
