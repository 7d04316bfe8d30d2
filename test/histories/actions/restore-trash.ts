import { instances, trashItems } from '../../../src/api/generated/resources.ts';
import { nameDiskOf } from '../../../src/api/storage/disk-names.ts';
import { readTrashDisk } from '../../../src/api/storage/trash.ts';
import { defineAction } from '../history/action.ts';
import { listPoolEntries, readRecords } from '../record/read-pools.ts';
import { overlap } from '../record/recording.ts';

/** Undoes one of the last erasures of a root disk: under its name, over what has that name now, or beside it. */
export const restoreTrash = defineAction({
  weight: 2,
  isAlways: true,
  choose: (random) => ({ back: random.pick([1, 1, 2, 3]), isBeside: random.next() < 0.3 }),
  async perform({ back, isBeside }, run) {
    const { observer, recording, world } = run;
    const item = observer
      .list(trashItems)
      .filter(({ spec }) => spec.of.kind === 'Instance')
      .at(-back);
    if (item === undefined) return;
    const name = isBeside ? 'z' : item.spec.of.name;
    if ((observer.get(instances, name)?.metadata.namespace ?? 'default') !== 'default') return;
    const read = (disk: string): readonly string[] =>
      listPoolEntries(world)
        .filter((one) => one.name === disk)
        .flatMap(readRecords);
    const kept = read(readTrashDisk(item));
    const flags = `${isBeside ? ' --as z' : ''}${observer.get(instances, name) === undefined ? '' : ' --overwrite'}`;
    const command = await run.muster(`trash restore ${item.metadata.name}${flags}`);
    recording.losses.push({
      resource: instances,
      name,
      command,
      to: { startMs: -Infinity, endMs: Infinity },
    });
    const restored = observer.get(instances, name);
    const isAlone = recording.commands.every((other) => other === command || !overlap(other, command));
    if (command.outcome !== 'succeeded' || restored === undefined || !isAlone || name.startsWith('web-'))
      return;
    const found = read(nameDiskOf(restored));
    const lacking = kept.find((record) => record !== '' && !found.includes(record));
    if (lacking !== undefined)
      run.report(1, 'trash restore', `after "${command.text}", ${name} lacks the record ${lacking}`);
  },
});
