import { instances, storageVolumes, trashItems } from '../../../src/api/generated/resources.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { nameDiskOf } from '../../../src/api/storage/disk-names.ts';
import { wasTrashedTogether } from '../../../src/api/storage/trash-companions.ts';
import { readTrashDiskName } from '../../../src/api/storage/trash.ts';
import { listPoolEntries, readRecords } from '../record/read-pools.ts';
import { overlap } from '../record/recording.ts';
import type { Run } from './run.ts';
/** Restores the item of an instance with its volumes, and checks that the instance has all records of the item. */
export async function restoreItem(run: Run, item: TrashItem, isBeside: boolean): Promise<void> {
  const { observer, recording, world } = run;
  const name = isBeside ? 'z' : item.spec.of.name;
  if ((observer.get(instances, name)?.metadata.namespace ?? 'default') !== 'default') return;
  const read = (disk: string): readonly string[] =>
    listPoolEntries(world)
      .filter((one) => one.name === disk)
      .flatMap(readRecords);
  const kept = read(readTrashDiskName(item));
  const flags = `${isBeside ? ' --as z' : ''}${observer.get(instances, name) === undefined ? '' : ' --overwrite'}`;
  const volumes = observer.list(trashItems).filter((one) => wasTrashedTogether(item, one));
  const command = await run.muster(`trash restore ${item.metadata.name}${flags}`);
  recording.losses.push({
    resource: instances,
    name,
    command,
    to: { startMs: -Infinity, endMs: Infinity },
  });
  for (const { spec } of volumes)
    recording.losses.push({
      resource: storageVolumes,
      name: isBeside ? `z-${spec.of.name}` : spec.of.name,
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
}
