import { resourceQuotas } from '../../api/builtin.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import {
  instances,
  storagePools,
  storageVolumes,
  trashItems,
  images,
  snapshots,
} from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import {
  type StorageQuota,
  chooseTrashItemsToEvict,
  isDisposableItem,
  listEvictableTrashItems,
  minFreeShare,
  sumItemBytes,
} from '../../api/storage/trash-drops.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { volumesOf } from '../../reconcilers/instance/devices.ts';
import {
  findPool,
  isVolume,
  type Disk,
  findPoolMemberStatus,
} from '../../apiserver/admission/disk-places.ts';
import type { Scenario } from '../scenario.ts';
import { expandProfilesInView } from './host-instance-view.ts';
interface Need {
  readonly leastBytes: number;
  readonly mostBytes: number;
}

/** Records the items that new disks push out, and those that they may push out, because their size is not known yet. */
export function forecastTrashEvictions(scenario: Scenario): void {
  const view = scenario.viewAfter();
  const trash = view.list(trashItems);
  if (trash.length === 0) return;
  const quotas = view.list<StorageQuota>(resourceQuotas);
  const taken = new Map<string, Need>();
  for (const disk of [...scenario.listCreated(instances), ...scenario.listCreated(storageVolumes)]) {
    const pool = findPool(view, disk) ?? '';
    const member = predictMember(scenario, disk);
    const { totalBytes = 0, usedBytes = Infinity } = findPoolMemberStatus(view, pool, member) ?? {};
    const items = listEvictableTrashItems(trash, pool, member);
    const need = estimateNeed(view, disk, member);
    const place = `${pool} ${member ?? ''}`;
    const leastBytes = (taken.get(place)?.leastBytes ?? usedBytes) + need.leastBytes;
    const mostBytes = (taken.get(place)?.mostBytes ?? usedBytes) + need.mostBytes;
    if (need.mostBytes === 0 || leastBytes - sumItemBytes(items.filter(isDisposableItem)) > totalBytes)
      continue;
    taken.set(place, { leastBytes, mostBytes });
    const choose = (bytes: number): readonly TrashItem[] =>
      chooseTrashItemsToEvict(items, bytes - (1 - minFreeShare) * totalBytes, quotas);
    const certain = new Set(choose(leastBytes));
    const cause = `a new disk needs its space in pool ${pool}`;
    for (const item of certain)
      scenario.note(item, { type: 'Erase', message: `dropped from the trash, because ${cause}` }, disk);
    for (const item of new Set(choose(mostBytes)).difference(certain))
      scenario.note(item, { type: 'AtRisk', message: `dropped from the trash if ${cause}` }, disk);
  }
}

/** Images rarely unpack to more than this multiple of their size. */
const unpackFactor = 5;

function estimateNeed(view: StoreView, disk: Disk, member: string | undefined): Need {
  const pool = view.get(storagePools, { name: findPool(view, disk) ?? '' });
  const { size = pool?.spec.volumeSize } = isVolume(disk)
    ? disk.spec
    : (findRootDisk(expandProfilesInView(view, disk).devices) ?? {});
  if (pool?.spec.lvm?.provisioning === 'Thick') {
    const bytes = parseBytes(size ?? '10GiB');
    return { leastBytes: bytes, mostBytes: bytes };
  }
  const limitBytes = size === undefined ? Infinity : parseBytes(size);
  const hasClones = poolHas(pool, 'clones');
  const source = findOriginal(view, disk);
  if (source !== undefined) {
    const from = findPool(view, source) ?? '';
    if (
      hasClones &&
      from === pool?.metadata.name &&
      source.status?.member === (member ?? source.status?.member)
    )
      return { leastBytes: 0, mostBytes: 0 };
    // The store does not have the size of a disk, but it is no larger than all that its pool holds.
    const { usedBytes = Infinity } = findPoolMemberStatus(view, from, source.status?.member) ?? {};
    return { leastBytes: 0, mostBytes: Math.min(limitBytes, usedBytes) };
  }
  const name = isVolume(disk) ? disk.spec.from?.name : disk.spec.image;
  const { sizeBytes = 0 } = view.get(images, { ...disk.metadata, name: name ?? '' })?.status ?? {};
  return { leastBytes: hasClones ? 0 : sizeBytes, mostBytes: unpackFactor * sizeBytes };
}

/** Returns the instance or volume whose snapshot the new disk copies. */
function findOriginal(view: StoreView, { metadata, spec: { from } }: Disk): Disk | undefined {
  const of =
    from?.kind === 'Snapshot' ? view.get(snapshots, { ...metadata, name: from.name })?.spec.of : undefined;
  if (of?.kind === 'Instance') return view.get(instances, { ...metadata, name: of.name });
  return of?.kind === 'StorageVolume' ? view.get(storageVolumes, { ...metadata, name: of.name }) : undefined;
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
    .find((one) => volumesOf(expandProfilesInView(view, one).devices).includes(disk.metadata.name));
  return disk.spec.member ?? (user && (user.status?.member ?? predictMember(scenario, user)));
}
