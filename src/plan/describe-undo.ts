import { formatTimestamp } from '../api/formats/timestamp.ts';
import { clusters, instances, operations, storageVolumes } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { clusterName } from '../api/names.ts';
import { isDiskMissing } from '../api/storage/describe-unusable-disk.ts';
import { readRetentionHours } from '../api/storage/trash.ts';
import type { StoreView } from '../apiserver/admission/store-view.ts';
import { valueAt } from '../base/json-object.ts';
import { findPool, isVolume, type Disk, findPoolMemberStatus } from '../apiserver/admission/disk-places.ts';
/** Returns what a Warning adds to the erasure of a disk: until when it can be undone, or why perhaps not. */
export function describeUndo(
  before: StoreView,
  view: StoreView,
  object: KubernetesObject,
  nowMs: number,
  cause: KubernetesObject | undefined,
): string {
  const hours = readRetentionHours(view.get(clusters, { name: clusterName }));
  const disk = object as Disk; // only these kinds have disks
  // The deletion itself records `purge`, so the object as it was before lacks that.
  const marked = view.get<Disk>(isVolume(disk) ? storageVolumes : instances, disk.metadata);
  const operation = view.get(operations, { ...disk.metadata, name: marked?.status?.operation?.name ?? '' });
  if (
    hours === 0 ||
    isDiskMissing(disk) ||
    valueAt(marked ?? disk, ['spec', 'ephemeral']) === true ||
    valueAt(operation ?? cause, ['spec', 'purge']) === true ||
    marked?.status?.deletion?.purge === true
  )
    return '';
  const pool = findPool(before, disk) ?? '';
  if (findPoolMemberStatus(view, pool, disk.status?.member)?.shortOfSpace === true)
    return `; it cannot be undone reliably, because pool ${pool} is short of space`;
  const until = formatTimestamp(nowMs + hours * 3_600_000);
  return `; "muster trash restore" can undo that for ${hours} hour${hours === 1 ? '' : 's'}, until ${until}`;
}
