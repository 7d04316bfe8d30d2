import type { TrashItem } from '../generated/trash-item.ts';
import { isStrayItem, readManifest } from './trash.ts';

/** A host that returns puts the disks of a stray into the trash one after another. */
const strayWindowMs = 3_600_000;
const clockSkewMs = 60_000;

/** Returns the item with the state that this volume had when the instance's disk was erased. */
export function findVolumeTrashedWith(
  root: TrashItem,
  volume: string,
  items: readonly TrashItem[],
): TrashItem | undefined {
  const distance = (one: TrashItem): number => Math.abs(measureDelayMs(root, one));
  return items
    .filter((one) => one.spec.of.name === volume && wasTrashedTogether(root, one))
    .toSorted((a, b) => distance(a) - distance(b))[0];
}

/** Whether a volume's item belongs to the same event as that of an instance which has used the volume. */
export function wasTrashedTogether(root: TrashItem, item: TrashItem): boolean {
  const { of, group, member } = item.spec;
  if (root.spec.of.kind !== 'Instance' || of.kind === 'Instance' || of.namespace !== root.spec.of.namespace)
    return false;
  if (item.metadata.deletionTimestamp !== undefined) return false;
  const delayMs = measureDelayMs(root, item);
  if (isStrayItem(root))
    return isStrayItem(item) && member === root.spec.member && Math.abs(delayMs) < strayWindowMs;
  if (root.spec.group !== undefined) return group === root.spec.group;
  // A volume is deleted only after its last user. One that was created later merely has its name.
  const createdMs = Date.parse(readManifest(item).metadata.creationTimestamp ?? '');
  const isLater = delayMs >= (member !== undefined && member === root.spec.member ? 0 : -clockSkewMs);
  return isDeletion(root) && isDeletion(item) && isLater && createdMs <= Date.parse(root.spec.erasedAt);
}

function isDeletion({ spec }: TrashItem): boolean {
  return ['Deleted', 'NamespaceDeleted', 'ReplicaDeleted'].includes(spec.reason);
}

function measureDelayMs(root: TrashItem, item: TrashItem): number {
  return Date.parse(item.spec.erasedAt) - Date.parse(root.spec.erasedAt);
}

/** The `spec.group` of the volumes that the healing of this instance has left behind. */
export function nameStrayGroup(instance: string): string {
  return `healing-of-${instance}`;
}

export function wasTrashedBySameHealing(root: TrashItem, item: TrashItem): boolean {
  return item.spec.group === nameStrayGroup(root.spec.of.name) && wasTrashedTogether(root, item);
}
