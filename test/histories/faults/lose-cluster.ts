import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { isTrue, findCondition } from '../../../src/api/conditions.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { backUp } from '../actions/back-up.ts';
import { checkManifests } from '../checks/check-manifests.ts';
import { defineAction } from '../history/action.ts';
import type { Run } from '../history/run.ts';
import { members } from '../world.ts';

const blocking = /^(NotAllowed|StorageVolumeNotFound|VolumeNotReady)$/;

/** Loses all hosts, and restores the latest complete backup on new ones, as `back-up.md` describes. Nothing else happens meanwhile. */
export const loseCluster = defineAction({
  weight: 0.2,
  // Only a restore shows whether all that the history has left can be restored.
  closing: 0.5,
  isExclusive: true,
  choose(random, model) {
    const isFresh = model.backedUp.length === 0 || random.next() < 0.7;
    if (isFresh) model.backedUp = model.listAll();
    model.instances.clear();
    for (const name of model.backedUp) if (!name.startsWith('web-')) model.instances.add(name);
    return { isFresh };
  },
  async perform({ isFresh }, run) {
    const { recording, world } = run;
    await run.awaitFaults();
    if (isFresh) await backUp.perform({}, run);
    await run.awaitFaults();
    const backup = recording.backups.at(-1);
    if (backup === undefined) return;
    run.killCommands();
    const place = path.join(world.directory, 'backups');
    const disaster = { backup, startMs: performance.now(), endMs: Infinity };
    recording.disasters.push(disaster);
    recording.unfinishedRestore = undefined;
    run.say(
      `musterd cluster restore ${place} --id ${backup.id} --name n1 # on a new host, after all are lost; then join n2 and n3`,
    );
    for (const declaration of run.manifests?.list() ?? []) declaration.forgetApplies(backup.startMs);
    await world.replaceCluster(backup.id);
    const isOnline = (name: string): boolean =>
      isTrue(run.observer.get(kinds.members, name)?.status, 'Online');
    for (let left = 60; left > 0 && !members.every(isOnline); left -= 1) await sleep(1_000);
    disaster.endMs = performance.now();
    const { outcome, output } = await run.muster(`backup restore ${place} --id ${backup.id}`);
    // An instance whose spec cannot be applied gets its disk once that is fixed, and the command is repeated.
    const left = [...output.matchAll(/^(\w+) default\/(\S+) was not restored(.*)/gm)];
    const wasBlocked = ([, kind, name = '']: RegExpExecArray): boolean =>
      kind === 'instance' &&
      run.observer
        .during(kinds.instances, name, backup.startMs, backup.endMs)
        .some((one) => blocking.test(findCondition(one?.status, 'Ready')?.reason ?? ''));
    const lacksGrant = ([, , , cause = '']: RegExpExecArray): boolean =>
      cause.includes('does not allow') &&
      run.observer.get(kinds.clusters, 'cluster')?.spec?.hostAccess === undefined;
    // guarantees.md: the store has an object whose disk was deleted while the backup ran. The restore names it.
    const lacking = [...output.matchAll(/^(\w+) \S+\/(\S+) still lacks its disk/gm)];
    const wasDeleted = ([, kind, name = '']: RegExpExecArray): boolean =>
      run.observer
        .during(
          kind === 'instance' ? kinds.instances : (kinds.storageVolumes as typeof kinds.instances),
          name,
          backup.startMs,
          backup.endMs,
        )
        .some((one) => one?.metadata.deletionTimestamp !== undefined);
    const lacksOnlyDeleted = left.length === 0 && lacking.length > 0 && lacking.every(wasDeleted);
    if (left.length > 0 && left.every((one) => wasBlocked(one) || lacksGrant(one)))
      recording.unfinishedRestore = `backup restore ${place} --id ${backup.id}`;
    else if (outcome !== 'succeeded' && !lacksOnlyDeleted)
      run.report(5, 'restore', `the complete backup ${backup.id} does not restore: ${output.trim()}`);
    await resume(run);
  },
});

/** A restored store has its schedules and repositories suspended, whatever the manifests say. */
async function resume(run: Run): Promise<void> {
  await checkManifests(run, 'all');
  const repository = run.observer.get(kinds.gitRepositories, 'shop');
  if (repository !== undefined && repository.spec.suspend !== true)
    run.report(9, 'not suspended', 'the restored cluster applies its stored commit');
  await run.muster('backup resume nightly', undefined, (command) =>
    run.manifests?.find(kinds.backupSchedules, 'nightly').noteEdit(command),
  );
  if (repository !== undefined) await run.muster('git resume shop');
}
