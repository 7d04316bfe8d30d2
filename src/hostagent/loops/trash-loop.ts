import { join } from 'node:path';
import { isTrue } from '../../api/conditions.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { listStrayIdsToDiscard, straysOf } from '../../api/healing/strays.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyOf } from '../../api/resource.ts';
import { nameDiskOf } from '../../api/storage/disk-names.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import { isStrayItem } from '../../api/storage/trash.ts';
import {
  listKeysWhere,
  mergeKeys,
  ownKeys,
  periodicKeys,
  relatedKeys,
  type KeyStream,
} from '../../runtime/key-stream.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { computeTrashBytesToFree } from '../storage/shortage.ts';
import { listPoolsInUse, listPoolsWithDisks } from '../trash/list-pools-with-disks.ts';
import { StrayItems, type StrayRecord } from '../trash/stray-items.ts';
import { reconcileItem } from '../trash/trash-agent.ts';
import { TrashSpaceReclaimer } from '../trash/trash-space-reclaimer.ts';
import { Trash } from '../trash/trash.ts';
import { queueOf } from './loop.ts';

const measureEveryMs = 10_000;

/** The loops that keep, measure, rename and erase the disks in the trash, and that drop them when a pool is short of space. */
export function createTrashLoops(
  deps: HostAgentDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  wake: { readonly member: () => void; readonly pool: (name: string) => void },
) {
  const { members, pools, trash: items } = informers;
  const agent = { ...deps, disks, items, wake: (item: TrashItem) => itemQueue.add(keyOf(item)) };
  const isOwn = ({ spec }: TrashItem): boolean =>
    (spec.member ?? pools.get(spec.pool)?.status?.keeper) === deps.memberName;
  const listOwn = (): readonly TrashItem[] => items.list().filter(isOwn);
  const listItems = (pool: string): readonly TrashItem[] =>
    listOwn().filter(({ spec }) => spec.pool === pool);
  const records = createRecordStore<StrayRecord>(join(deps.host.places.records, 'strays'));
  const onChange = (disk: string): void => {
    strayQueue.add(disk);
    wake.member();
  };
  const strayItems = new StrayItems({ ...deps, ...informers, disks, records, onChange });
  const trash = new Trash({ ...deps, ...informers, disks, strayItems });
  const space = new TrashSpaceReclaimer({ ...deps, disks, listItems });

  const itemQueue: WorkQueue = queueOf(deps, 'trash', 2, async (key, signal) => {
    const stored = items.get(key);
    if (stored === undefined) return undefined;
    if ((stored.spec.member ?? deps.memberName) === deps.memberName) trash.noteSeen(stored.spec.disk);
    return isOwn(stored) ? reconcileItem(agent, stored, signal) : undefined;
  });
  const sizeQueue = queueOf(deps, 'trash sizes', 1, async (key, signal) => {
    const item = items.get(key);
    const isIdle =
      (item?.metadata.deletionTimestamp ?? item?.status?.nextDisk ?? item?.status?.reservedBy) === undefined;
    if (item !== undefined && isIdle && isOwn(item) && isTrue(item.status, readyCondition))
      await space.measure(item, signal);
    return undefined;
  });
  const findPart = (pool: string) =>
    pools.get(pool)?.status?.members?.find(({ name }) => name === deps.memberName);
  const spaceQueue = queueOf(deps, 'trash space', 2, async (pool, signal) => {
    const isShort = computeTrashBytesToFree(await disks.measure(pool, signal)) > 0;
    // A deletion's promise relies on this report.
    if (isShort !== (findPart(pool)?.shortOfSpace ?? false)) wake.pool(pool);
    // The instances of other members may write to a shared pool.
    const isInUse = poolHas(pools.get(pool), 'shared') || listPoolsInUse(informers).has(pool);
    await space.relieve(pool, { isShort, isInUse }, signal);
    return undefined;
  });
  const strayQueue: WorkQueue = queueOf(deps, 'stray items', 1, (disk, signal) =>
    strayItems.reconcile(disk, signal),
  );

  // A pool without items or disks has nothing to drop or to promise, so the resync of its own loop is enough.
  const listWatched = (): readonly string[] => {
    const withDisks = listPoolsWithDisks(informers);
    const cheap = listKeysWhere(
      pools,
      (one) => poolHas(one, 'cheapUsage') && findPart(keyOf(one))?.state === 'Created',
    );
    return [
      ...listOwn().map(({ spec }) => spec.pool),
      ...cheap.filter((pool) => withDisks.has(pool) || findPart(pool)?.shortOfSpace === true),
    ];
  };
  const itemKeys = (): KeyStream =>
    mergeKeys(
      ownKeys(items),
      relatedKeys(pools, ({ before, after }) =>
        before?.status?.keeper === after?.status?.keeper ? [] : listOwn().map(keyOf),
      ),
    );
  const strayKeys = mergeKeys(
    relatedKeys(items, ({ before, after: item = before }) =>
      item && isStrayItem(item) ? [item.spec.disk] : [],
    ),
    relatedKeys(members, ({ after }) =>
      listStrayIdsToDiscard(after).filter((id) => straysOf(after ?? {}).some((one) => one.id === id)),
    ),
    relatedKeys(informers.instances, ({ before, after }) =>
      before === undefined && after ? [nameDiskOf(after)] : [],
    ),
  );
  const loops = {
    trash: { queue: itemQueue, keys: itemKeys() },
    trashSizes: { queue: sizeQueue, keys: itemKeys() },
    trashSpace: { queue: spaceQueue, keys: periodicKeys(listWatched, measureEveryMs, deps.clock) },
    strayItems: { queue: strayQueue, keys: strayKeys, records },
  };
  return { loops, space, strayItems, trash };
}
