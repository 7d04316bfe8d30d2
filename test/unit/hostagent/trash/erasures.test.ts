import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../../../..');
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');

/** The steps that destroy data, the functions that lead to them, and the requests to skip the trash. */
const destroying = new RegExp(
  [
    /(?<!=== |!== )'(deletePool|deleteSnapshot|deleteVolume|rebuildVolume|removeLeftovers|restoreSnapshot)'/,
    /disks\.(remove|removeSpare)\(/,
    /(?<!function )\b(deleteTemporaryObject|dropTrashItem|planVolumeRemoval|removeCopy|removeInstancePermanently|removeFromHost)\(/,
    /(?<!readonly )\bpurges?: true/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** The disk has gone to the trash before, or is kept by the step itself. */
const trash = 'goes to the trash';
const purge = 'Erase for good';
/** Its callers are listed. */
const helper = 'helper';
const copy = 'the spare copy of a move';
const dropped = 'When an item is dropped early';
const failed = 'a failed restore, copy or import';
const temporary = 'a temporary snapshot';

/** Each call in its file, in order, with the words of undo-a-mistake.md that cover it. */
const calls: Readonly<Record<string, readonly string[]>> = {
  'apiserver/verbs/write/delete-options.ts': [purge],
  'apiserver/verbs/write/record-deletion.ts': ['the original of a finished Transfer'],
  'cli/doctor/run-vm-smoke-test.ts': ['`muster doctor`'],
  'cli/import/roll-back-imported-object.ts': [failed],
  'controllers/member-removal.ts': [dropped],
  'controllers/trash.ts': [dropped],
  'hostagent/agents/instance/create-instance-disks.ts': [helper, copy, helper, helper],
  'hostagent/erasure/move-to-pool.ts': [copy, copy],
  'hostagent/erasure/rebuild-disk.ts': [trash],
  'hostagent/erasure/restore-disk.ts': [trash],
  'hostagent/erasure/remove-instance.ts': [trash, copy, helper, helper],
  'hostagent/agents/instance/reconcile-strays.ts': ['`muster stray discard`', copy],
  'hostagent/agents/instance/trash-stray.ts': [trash],
  'hostagent/move/incoming-move.ts': [copy],
  'hostagent/move/promote-copy-to-root-disk.ts': [copy],
  'hostagent/move/spare-disk.ts': [copy, helper],
  'hostagent/move/take-over-disk.ts': [copy],
  'hostagent/reset-host.ts': ['`musterd reset`'],
  'hostagent/snapshot/snapshot-agent.ts': ['a deleted snapshot or image'],
  'hostagent/move/promote-volume.ts': [copy],
  'hostagent/standby/standby-agent.ts': ['a standby copy that is no longer needed'],
  'hostagent/storage/plan.ts': ['the leftovers of an interrupted step', helper],
  'hostagent/storage/pool-agent.ts': ['A deleted pool stays until its last item is gone'],
  'hostagent/instance/disk/recover-disk.ts': [temporary],
  'hostagent/trash/open-content.ts': [temporary],
  'hostagent/trash/stray-items.ts': ['`muster stray adopt`', '`muster stray discard`'],
  'hostagent/trash/trash-agent.ts': [dropped, 'for a day', dropped, 'only renamed', copy, purge],
  'hostagent/trash/trash-space-reclaimer.ts': [dropped, dropped],
  'hostagent/agents/volume/restore-volume.ts': [trash],
  'hostagent/volume/reconcile-orphaned-volume.ts': ['`muster stray discard`'],
  'hostagent/agents/volume/volume-agent.ts': [trash],
  'hostagent/move/volume-copies.ts': [trash, copy],
  'operations/advance-operation.ts': [failed],
  'restore/reconcile-restores.ts': [failed],
  'restore/receive-instance.ts': [failed],
};

describe("trash: the calls that destroy a user's data", () => {
  it('are all listed, outside the drivers that carry them out', () => {
    const isDriver = /^hostagent\/storage\/((?!shared\/)\w+\/|(tree-)?driver\.ts)/;
    const found = globSync('**/*.ts', { cwd: path.join(root, 'src') })
      .filter((file) => !isDriver.test(file))
      .map((file) => [file, read(`src/${file}`).match(destroying)?.length] as const)
      .filter(([, count]) => count !== undefined);
    assert.deepEqual(
      new Map(found),
      new Map(Object.entries(calls).map(([file, { length }]) => [file, length])),
    );
  });

  it('are each covered by the how-to', () => {
    const page = read('docs/how-to/undo-a-mistake.md');
    assert.deepEqual(
      Object.values(calls)
        .flat()
        .filter((words) => words !== helper && !page.includes(words)),
      [],
    );
  });
});
