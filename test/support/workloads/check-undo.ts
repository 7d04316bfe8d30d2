import assert from 'node:assert/strict';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { elapse } from '../elapse.ts';
import { eventually } from '../eventually.ts';

type Muster = (words: readonly string[]) => Promise<string> | string;

/**
 * Swaps a disk with the trash in this pool, and then runs the pool short with `fill`, which gets the name of a running
 * instance. Only the one large item may be dropped. Leaves nothing in the pool.
 */
export async function checkUndo(
  run: Muster,
  pool: string,
  fill: (instance: string) => unknown,
): Promise<void> {
  const muster = async (line: string, ...more: string[]) => run([...line.split(' '), ...more]);
  const listItems = async () =>
    (JSON.parse(await muster('trash list -o json')) as { items: TrashItem[] }).items
      .filter(({ spec }) => spec.pool === pool)
      .toReversed();
  await muster(`launch busybox undone --storage ${pool}`);
  await muster('exec undone -- sh -c', 'echo kept >/mark');
  await muster('snapshot undone early');
  await muster('delete --force undone');
  await muster(`launch busybox undone --storage ${pool}`);
  await muster('trash restore --instance undone --overwrite');
  assert.equal(await muster('exec undone -- cat /mark'), 'kept\n');
  assert.match(await muster('info undone'), /early/);
  await muster(`launch busybox junk --storage ${pool}`);
  await muster('exec junk -- sh -c', writeRandom(100));
  await muster('delete --force junk');
  const [small, large] = await eventually('a small and a large item', 120_000, async () => {
    const items = await listItems();
    const [less = NaN, more = NaN] = items.map(({ status }) => status?.usedBytes);
    assert(more - less > 80 * 1024 ** 2, JSON.stringify([less, more]));
    return items;
  });
  await fill('undone');
  await eventually('space in the pool', 180_000, async () => assert.equal((await listItems()).length, 1));
  // Several measurements of the pool pass.
  await elapse(25_000, 'expiry');
  assert.deepEqual(
    (await listItems()).map(({ metadata }) => metadata.name),
    [small?.metadata.name],
    `only the larger of ${small?.status?.usedBytes} and ${large?.status?.usedBytes} bytes is dropped`,
  );
  await muster('delete --force --purge undone');
}

/** Returns a script that writes data which no pool can compress. */
export function writeRandom(mebibytes: number): string {
  return `head -c 1048576 /dev/urandom >/seed; for i in $(seq ${Math.round(mebibytes)}); do cat /seed; done >>/data; sync`;
}
