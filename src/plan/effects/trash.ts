import { resourceQuotas } from '../../api/builtin.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import { instances, storagePools, storageVolumes, trashItems } from '../../api/generated/resources.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import {
  type StorageQuota,
  chooseDrops,
  listDroppable,
  minFreeShare,
  sumItemBytes,
} from '../../api/storage/trash-drops.ts';
import { volumesOf } from '../../reconcilers/instance/devices.ts';
import { findPool, isVolume, type Disk, findPart } from '../disk-places.ts';
import type { Scenario } from '../scenario.ts';
import { expandIn } from './host-view.ts';
/** Records the items that new disks push out. Only in a thick pool is it known in advance how much a new disk takes. */
export function followTrashDrops(scenario: Scenario): void {
  const view = scenario.viewAfter();
  const claims = [...scenario.listCreated(instances), ...scenario.listCreated(storageVolumes)].flatMap(
    (disk) => {
      const pool = view.get(storagePools, { name: findPool(view, disk) ?? '' });
      if (pool?.spec.lvm?.provisioning !== 'Thick') return [];
      const { size = pool.spec.volumeSize ?? '10GiB' } = isVolume(disk)
        ? disk.spec
        : (findRootDisk(expandIn(view, disk).devices) ?? {});
      return {
        disk,
        pool: pool.metadata.name,
        member: predictMember(scenario, disk),
        bytes: parseBytes(size),
      };
    },
  );
  const taken = new Map<string, number>();
  for (const { disk, pool, member, bytes } of claims) {
    const { totalBytes = 0, usedBytes = Infinity } = findPart(view, pool, member) ?? {};
    const place = `${pool} ${member ?? ''}`;
    const wantedBytes = (taken.get(place) ?? usedBytes) + bytes;
    const items = listDroppable(view.list(trashItems), pool, member);
    if (wantedBytes - sumItemBytes(items) > totalBytes) continue;
    taken.set(place, wantedBytes);
    for (const item of chooseDrops(
      items,
      wantedBytes - (1 - minFreeShare) * totalBytes,
      view.list<StorageQuota>(resourceQuotas),
    ))
      scenario.note(
        item,
        {
          type: 'Erase',
          message: `dropped from the trash, because a new disk needs its space in pool ${pool}`,
        },
        disk,
      );
  }
}

function predictMember(scenario: Scenario, disk: Disk): string | undefined {
  if (!isVolume(disk))
    return (
      disk.spec.placement?.member ??
      scenario.effectsOf(instances, disk.metadata).find(({ to }) => to !== undefined)?.to
    );
  const view = scenario.viewAfter();
  const user = view
    .list(instances, disk.metadata.namespace)
    .find((one) => volumesOf(expandIn(view, one).devices).includes(disk.metadata.name));
  return disk.spec.member ?? (user && (user.status?.member ?? predictMember(scenario, user)));
}
