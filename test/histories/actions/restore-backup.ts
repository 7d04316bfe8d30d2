import path from 'node:path';

import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { readAllRecords } from '../record/read-pools.ts';
import { overlap } from '../record/recording.ts';
import { backUp } from './back-up.ts';

/** Restores an instance from the latest complete backup: over itself, or beside it, or in its place if it was deleted. */
export const restoreBackup = defineAction({
  weight: 3,
  choose(random, model) {
    if (model.backedUp.length === 0) model.backedUp = model.listAll();
    const lost = model.backedUp.filter((name) => !model.listAll().includes(name));
    const { instance } = model.pickInstance(random, lost.length > 0 ? lost : model.backedUp) ?? {};
    if (instance === undefined) return undefined;
    const exists = model.listAll().includes(instance);
    const as = exists && random.next() < 0.3 ? random.pick(['x', 'y']) : undefined;
    // A copy exists only much later, so the next steps do not name it.
    if (!instance.startsWith('web-') && as === undefined) model.instances.add(instance);
    return { instance, as, isOverwriting: exists && as === undefined };
  },
  async perform({ instance, as, isOverwriting }, run) {
    const { observer, recording, world } = run;
    const { startMs = 0 } = recording.backups.at(-1) ?? {};
    const [wasSaved, exists] = [startMs, performance.now()].map(
      (atMs) => observer.during(instances, instance, atMs, atMs)[0]?.status?.imageDigest !== undefined,
    );
    if (wasSaved === false && exists === true) await backUp.perform({}, run);
    const backup = recording.backups.at(-1);
    if (backup === undefined) return;
    const saved = observer.during(instances, instance, backup.startMs, backup.endMs);
    const uids = new Set(saved.map((one) => one?.metadata.uid));
    const ofUid = (uids.size === 1 && [...uids][0]) || '';
    const flags = `--id ${backup.id} --instance ${instance}${as === undefined ? '' : ` --as ${as}`}${isOverwriting ? ' --overwrite' : ''}`;
    const command = await run.muster(`backup restore ${path.join(world.directory, 'backups')} ${flags}`);
    const isAlone = recording.commands.every(
      (other) =>
        other.text === command.text || !overlap(other, { ...command, startMs: command.startMs - 30_000 }),
    );
    const hasFailed =
      command.output.includes('the restore failed') &&
      !/cannot be|exceeded quota|already exists|not ready|does not exist|does not allow/.test(command.output);
    if (hasFailed && isAlone && recording.isCalm(command.startMs - 45_000, command.endMs))
      run.report(
        5,
        'restore',
        `"${command.text}" fails although nothing else happens: ${command.output.trim()}`,
      );
    const later = observer.during(instances, as ?? instance, command.startMs, command.endMs);
    const created = new Set(later.flatMap((one) => one?.metadata.uid ?? []));
    if (!isOverwriting) {
      const [uid] = created;
      // disruptions.md, round trips: it keeps its labels, and inherits from its profiles what it did before.
      const restored = later.find((one) => one !== undefined);
      const describe = (one: Instance | undefined): string =>
        `${one?.metadata.labels?.['app']} ${Object.keys(one?.spec.devices ?? {})
          .filter((name) => name !== 'granted')
          .toSorted()
          .join()}`;
      if (
        command.outcome === 'succeeded' &&
        later[0] === undefined &&
        created.size === 1 &&
        !saved.some((one) => describe(one) === describe(restored))
      )
        run.report(
          4,
          'round trip',
          `after "${command.text}", its label and devices are ${describe(restored)}, and were ${describe(saved[0])}`,
        );
      if (command.outcome === 'succeeded' && uid !== undefined && created.size === 1)
        recording.copies.push({ uid, ofUid, backup, atMs: command.startMs });
      return;
    }
    recording.losses.push({ resource: instances, name: instance, command, to: backup, ofUid, isKept: true });
    for (const name of new Set(
      saved.flatMap((one) =>
        Object.values(one?.spec.devices ?? {}).flatMap(({ disk }) => disk?.volume ?? []),
      ),
    )) {
      const ofVolume =
        observer.during(storageVolumes, name, backup.startMs, backup.startMs)[0]?.metadata.uid ?? '';
      recording.losses.push({
        resource: storageVolumes,
        name,
        command,
        to: backup,
        ofUid: ofVolume,
        isKept: true,
      });
    }
    if (command.outcome === 'succeeded') recording.kept.set(command, readAllRecords(world));
  },
});
