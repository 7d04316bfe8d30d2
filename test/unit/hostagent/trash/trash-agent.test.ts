import assert from 'node:assert/strict';
import { findCondition } from '../../../../src/api/conditions.ts';
import { trashItems } from '../../../../src/api/generated/resources.ts';
import { trashFinalizer } from '../../../../src/api/storage/trash.ts';
import { systemClock } from '../../../../src/base/clock.ts';
import { reconcileItem, type TrashAgentDeps } from '../../../../src/hostagent/trash/trash-agent.ts';
import { buildTrashItem, neverAborted as signal } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const item = buildTrashItem('web');
const expiryMs = Date.parse(item.spec.expiresAt);

function open(disks: Set<string>) {
  const metadata = { ...item.metadata, uid: 'uid-web', finalizers: [trashFinalizer] };
  const clusterApi = new MemoryClusterApi([{ ...item, metadata }]);
  const events: string[] = [];
  const read = () => clusterApi.get(trashItems, metadata);
  async function reconcileAt(nowMs: number) {
    const deps = {
      clusterApi,
      clock: { ...systemClock, now: () => nowMs },
      events: { record: (_object: unknown, ...words: string[]) => events.push(words.join(' ')) },
      items: { list: () => [] },
      disks: {
        isPoolMade: () => Promise.resolve(true),
        isShared: () => Promise.resolve(false),
        has: (_pool: string, volume: string) => Promise.resolve(disks.has(volume)),
        remove: (volume: string) => Promise.resolve(disks.delete(volume) ? 'UnderWay' : 'Done'),
      },
    } as unknown as TrashAgentDeps; // all that an item without a restore needs
    return reconcileItem(deps, (await read()) ?? assert.fail('the item is gone'), signal);
  }
  return { events, read, reconcileAt };
}

describe('hostagent/trash/trash-agent', () => {
  it('keeps an item until it expires, then erases its disk without an Event', async () => {
    const disks = new Set([item.spec.disk]);
    const { events, read, reconcileAt } = open(disks);
    const readReason = async () => findCondition((await read())?.status, 'Ready')?.reason;
    assert.deepEqual(await reconcileAt(expiryMs - 1_000), { recheckMs: 1_000 });
    assert.deepEqual([await readReason(), disks.size], ['Kept', 1]);
    await reconcileAt(expiryMs);
    await reconcileAt(expiryMs);
    assert.equal(await readReason(), 'Erasing');
    await reconcileAt(expiryMs);
    assert.deepEqual([await read(), disks.size, events], [undefined, 0, []]);
  });

  it('drops an item whose disk is missing, with an Event', async () => {
    const { events, read, reconcileAt } = open(new Set());
    await reconcileAt(expiryMs - 1_000);
    assert.notEqual((await read())?.metadata.deletionTimestamp, undefined);
    assert.deepEqual(events, [
      'Warning Dropped web cannot be restored any more: its disk is missing from pool local',
    ]);
  });
});
