import { trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { isTrashItemEvictable } from '../../api/storage/trash-drops.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { type RestoreJob, patchIfUnchanged } from '../restore-job.ts';

/** Erases the items whose space the restore needs. Their member records the Event. */
export async function evictTrashForSpace(job: RestoreJob, items: readonly TrashItem[]): Promise<void> {
  const { clusterApi, signal } = job.own;
  for (const { metadata } of items) {
    await job.report('dropping items from the trash');
    const item = await clusterApi.get(trashItems, metadata, signal);
    if (item === undefined) continue;
    if (isTrashItemEvictable(item)) {
      const own = { ...job.own, namespace: metadata.namespace ?? '' };
      await patchIfUnchanged(own, trashItems, item, { status: { spaceNeeded: true } });
    }
    const isOver = (seen: TrashItem | undefined): true | undefined =>
      seen === undefined || seen.status?.reservedBy !== undefined || undefined;
    await job.whileIdle(() => watchUntil(job.own, trashItems, metadata, isOver));
  }
}
