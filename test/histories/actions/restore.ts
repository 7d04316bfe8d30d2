import { listCapturedVolumes } from '../../../src/api/capture/with-volumes.ts';
import { instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';

export const restore = defineAction({
  weight: 4,
  choose: (random, model) =>
    pickAny(random, model.snapshots.filter(({ instance }) => model.listAll().includes(instance)).slice(-4)),
  async perform({ instance, snapshot }, run) {
    const to = run.recording.snapshots.get(snapshot);
    if (to === undefined) return;
    // Every other snapshot also brings back its settings, as `lxc restore` does.
    const flags = /[02468]$/.test(snapshot) ? ' --with-settings' : '';
    const command = await run.muster(
      `restore ${instance} ${snapshot}${flags}${snapshot.startsWith('whole') ? '' : ' --without-volumes'}`,
    );
    run.recording.losses.push({ resource: instances, name: instance, command, to });
    const taken = run.observer
      .listChanges(snapshots)
      .findLast(({ name, after }) => name === `${instance}.${snapshot}` && after);
    for (const { name } of listCapturedVolumes(taken?.after))
      run.recording.losses.push({ resource: storageVolumes, name, command, to });
  },
});
