import type { TrashItem } from '../../api/generated/trash-item.ts';
import { keyOf } from '../../api/resource.ts';
import { mergeKeys, ownKeys, periodicKeys, relatedKeys } from '../../runtime/key-stream.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import type { AgentInformers } from '../informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { makeSpace, reconcileItem } from '../trash/trash-agent.ts';
import type { Trash } from '../trash/trash.ts';
import { queueOf, type LoopDeps } from './loop.ts';

const measureEveryMs = 10_000;

/** One loop keeps, renames and erases the disks in the trash. The other drops items from pools that are low on space. */
export function createTrashLoops(
  deps: LoopDeps,
  { pools, trash: items }: AgentInformers,
  disks: InstanceDisks,
  trash: Trash,
) {
  const agent = { ...deps, disks, items, wake: (item: TrashItem) => itemQueue.add(keyOf(item)) };
  const isOwn = ({ spec }: TrashItem): boolean =>
    (spec.member ?? pools.get(spec.pool)?.status?.keeper) === deps.memberName;
  const listOwn = (): readonly TrashItem[] => items.list().filter(isOwn);
  const itemQueue: WorkQueue = queueOf(deps, 'trash', 2, async (key, signal) => {
    const stored = items.get(key);
    if (stored === undefined) return undefined;
    trash.noteSeen(stored.spec.disk);
    return isOwn(stored) ? reconcileItem(agent, stored, signal) : undefined;
  });
  const spaceQueue = queueOf(deps, 'trash space', 1, (pool, signal) =>
    makeSpace(
      agent,
      pool,
      listOwn().filter(({ spec }) => spec.pool === pool),
      signal,
    ),
  );
  const onNewKeeper = relatedKeys(pools, ({ before, after }) =>
    before?.status?.keeper === after?.status?.keeper ? [] : listOwn().map(keyOf),
  );
  return {
    trash: { queue: itemQueue, keys: mergeKeys(ownKeys(items), onNewKeeper) },
    trashSpace: {
      queue: spaceQueue,
      keys: periodicKeys(() => listOwn().map(({ spec }) => spec.pool), measureEveryMs, deps.clock),
    },
  };
}
