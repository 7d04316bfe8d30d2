import { setTimeout as sleep } from 'node:timers/promises';

import { namespaces } from '../../../src/api/builtin.ts';
import { storageVolumes } from '../../../src/api/generated/resources.ts';
import { readReplicaState } from '../../../src/api/link/replica.ts';
import { checkManifests } from '../checks/check-manifests.ts';
import { defineAction } from '../history/action.ts';
import { build } from '../scene.ts';

/** The namespace, whose manifest says `leader`, is a standby for a while. Nothing else begins meanwhile. */
export const demote = defineAction({
  weight: 0.4,
  isExclusive: true,
  needsManifests: true,
  choose: (_random, model) => ({ volume: model.invent('late') }),
  async perform({ volume }, run) {
    const readMode = (): Promise<string | undefined> =>
      run.world
        .withApi((api) => api.get(namespaces, { name: 'default' }, run.signal))
        .then(
          (namespace) => readReplicaState(namespace).mode,
          () => undefined,
        );
    await run.awaitFaults();
    const { outcome, text } = await run.muster('project demote-replica default --force');
    if (outcome === 'succeeded') {
      // Only Git takes it, and has to skip it.
      await run.apply([build('StorageVolume', volume, { pool: 'local' })]);
      await checkManifests(run, 'all');
      await run.manifests?.applyAll();
      await sleep(5_000);
      if ((await readMode()) === 'leader')
        run.report(4, 'undone', `"${text}" succeeded, and was undone later`);
      await run.manifests?.withdraw(storageVolumes, volume);
    }
    for (let left = 20; left > 0 && (await readMode()) !== 'leader'; left -= 1)
      if ((await run.muster('project promote-replica default --force')).outcome !== 'succeeded')
        await sleep(3_000);
    await checkManifests(run, 'all');
  },
});
