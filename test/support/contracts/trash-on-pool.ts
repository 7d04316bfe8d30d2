import assert from 'node:assert/strict';
import { trashItems } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../clients/prompt.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';

/** Erases the disks of an instance on n2 in each way, and brings them back. Leaves the trash empty. */
export function itUsesTheTrash(cluster: () => TestCluster, pools: Record<'root' | 'volume', string>): void {
  const { muster, inside } = usePrompt(cluster);
  const untilItems = (count: number) =>
    eventually(`${count} items`, 120_000, async () =>
      assert.equal((await cluster().list(trashItems)).length, count),
    );
  const untilReads = (name: string, files: string, text: string) =>
    eventually(`${files} of ${name}`, 60_000, async () =>
      assert.equal(await inside(name, `cat ${files}`), text),
    );

  it('brings a deleted instance and its volume back from the trash, with their snapshots', async () => {
    await muster('trash purge --all --yes');
    await muster(`volume create ${pools.volume} kept --target n2`);
    await muster(`launch busybox undone --target n2 --storage ${pools.root} -v kept:/kept`);
    await inside('undone', 'echo early | tee /kept/mark >/mark; sync');
    await muster('snapshot undone early');
    await inside('undone', 'echo late | tee /kept/mark >/mark');
    await muster('delete --force undone');
    await muster(`volume delete ${pools.volume} kept`);
    await untilItems(2);
    await muster('trash restore --volume kept');
    await muster('trash restore --instance undone');
    await untilReads('undone', '/mark /kept/mark', 'late\nlate');
  });

  it('undoes the restore of a snapshot, and a rebuild', async () => {
    await muster('restore undone early');
    await untilReads('undone', '/mark', 'early');
    await muster('trash restore --instance undone --overwrite');
    await untilReads('undone', '/mark', 'late');
    await muster('rebuild --force undone');
    await muster('trash restore --instance undone --overwrite');
    await untilReads('undone', '/mark', 'late');
  });

  it('empties the trash', async () => {
    await muster('delete --force --purge undone');
    await muster(`volume delete --purge ${pools.volume} kept`);
    await muster('trash purge --all --yes');
    await untilItems(0);
  });
}
