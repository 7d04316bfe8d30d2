import { trashItems } from '../api/generated/resources.ts';
import type { TrashItem } from '../api/generated/trash-item.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import type { EventRecorder } from '../runtime/record-event.ts';

interface DropDeps {
  readonly clusterApi: Pick<ClusterWriter, 'delete'>;
  readonly events: Pick<EventRecorder, 'record'>;
}

/** Deletes an item, and records the cause as an Event. An item that has expired has no cause. */
export async function dropTrashItem(
  { clusterApi, events }: DropDeps,
  item: TrashItem,
  cause: string | undefined,
  signal: AbortSignal,
): Promise<undefined> {
  // The deletion is conditional, because a stale cache may not show that a restore has renamed the disk.
  const { uid = '', resourceVersion = '' } = item.metadata;
  await clusterApi.delete(trashItems, item.metadata, { uid, resourceVersion }, signal);
  if (cause !== undefined)
    events.record(item, 'Warning', 'Dropped', `${item.spec.of.name} cannot be restored any more: ${cause}`);
}
