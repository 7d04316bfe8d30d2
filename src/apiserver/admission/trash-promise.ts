// The trash keeps a disk until it expires. So a deletion is refused that would erase one sooner, unless the user purges it.
import { isDrillNamespace } from '../../api/cluster/drill.ts';
import { instanceSets } from '../../api/generated/resources.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import { hasDisposableDisks } from '../../api/instance/set-marks.ts';
import { isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import { findPool, findPoolMemberStatus, isVolume, type Disk } from './disk-places.ts';
import type { StoreView } from './store-view.ts';

/** Returns why the trash could not keep the disk. */
export function findTrashShortage(view: StoreView, disk: Disk): string | undefined {
  const pool = findPool(view, disk) ?? '';
  const isShort = findPoolMemberStatus(view, pool, disk.status?.member)?.shortOfSpace === true;
  if (!isShort || isDiskMissing(disk) || isDisposable(view, disk)) return undefined;
  return `pool ${pool} is short of space, so the trash cannot keep its disk; free space, or delete it for good with --purge`;
}

function isDisposable(view: StoreView, disk: Disk): boolean {
  if (isDrillNamespace(disk.metadata.namespace)) return true;
  if (isVolume(disk)) return disk.status?.path === undefined;
  const { metadata, spec, status } = disk;
  const set = view.get(instanceSets, { ...metadata, name: findOwningSet(disk)?.name ?? '' });
  const hasNoDisk = status?.imageDigest === undefined || status.renamedTo !== undefined;
  return hasNoDisk || spec.ephemeral === true || (set !== undefined && hasDisposableDisks(set.spec));
}
