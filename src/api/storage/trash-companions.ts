// Decides which items belong together. Only a group or a link does that: a name can be reused, and a time proves nothing.
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import { identityOf } from '../identity.ts';
import { isStrayItem, readManifest, swapGroupPrefix } from './trash.ts';
import { findVolumeLink, isLinkCurrent, readItemLinks } from './volume-links.ts';

export type VolumePairing =
  | { readonly kind: 'item'; readonly item: TrashItem }
  /** Any of these may be the one, and nothing proves which. */
  | { readonly kind: 'ambiguous'; readonly candidates: readonly TrashItem[] }
  /** The volume was set back together with the root disk, or since, and the trash lacks its former content. */
  | { readonly kind: 'missing' }
  /** The volume stays as it is. */
  | { readonly kind: 'none'; readonly isReplaced: boolean };

/** Finds the content that a volume had when the instance's disk was erased. `existing` has that volume's name now. */
export function pairVolume(
  root: TrashItem,
  name: string,
  items: readonly TrashItem[],
  existing: StorageVolume | undefined,
): VolumePairing {
  const named = items.filter((one) => one.spec.of.name === name && isVolumeBeside(root, one));
  const [item, ...others] = named.filter((one) => wasTrashedTogether(root, one));
  if (item !== undefined)
    return others.length === 0
      ? { kind: 'item', item }
      : { kind: 'ambiguous', candidates: [item, ...others] };
  const link = findVolumeLink(root, name);
  const candidates = link === undefined ? named.filter((one) => mayBeOfSameEvent(root, one)) : [];
  if (candidates.length > 0) return { kind: 'ambiguous', candidates };
  if (existing === undefined) return { kind: 'none', isReplaced: false };
  const isReplaced = link === undefined ? seemsReplaced(root, existing) : !isLinkCurrent(link, existing);
  const isSetBack =
    link === undefined
      ? isStrayItem(root) && existing.status?.healed?.instance === root.spec.of.name
      : isReplaced && (isStrayItem(root) || root.spec.group !== undefined);
  return isSetBack ? { kind: 'missing' } : { kind: 'none', isReplaced };
}

/** Whether a volume's item belongs to the same event as that of an instance which has used the volume. */
export function wasTrashedTogether(root: TrashItem, item: TrashItem): boolean {
  if (!isVolumeBeside(root, item)) return false;
  if (root.spec.group !== undefined && root.spec.group === item.spec.group) return true;
  const link = findVolumeLink(root, item.spec.of.name);
  if (link === undefined) return false;
  if (isDeletion(root)) return isDeletion(item) && identityOf(readManifest(item).metadata) === link.identity;
  const { disk, epoch } = readItemLinks(item).leftBehind ?? {};
  return (
    isLeftBehind(root) && item.spec.member === root.spec.member && disk === link.disk && epoch === link.epoch
  );
}

function isVolumeBeside(root: TrashItem, { metadata, spec: { of } }: TrashItem): boolean {
  return (
    root.spec.of.kind === 'Instance' &&
    of.kind !== 'Instance' &&
    of.namespace === root.spec.of.namespace &&
    metadata.deletionTimestamp === undefined
  );
}

/** For a root disk without a link. This only selects what is shown to the user, who decides. */
function mayBeOfSameEvent(root: TrashItem, item: TrashItem): boolean {
  if (isDeletion(root)) return isDeletion(item);
  const areOfTwoSwaps = [root, item].every(({ spec }) => spec.group?.startsWith(swapGroupPrefix) === true);
  return isLeftBehind(root) && isLeftBehind(item) && !areOfTwoSwaps && item.spec.member === root.spec.member;
}

/** For a root disk without a link. This only causes a note. */
function seemsReplaced(root: TrashItem, { metadata, status }: StorageVolume): boolean {
  return Date.parse(status?.diskSince ?? metadata.creationTimestamp ?? '') > Date.parse(root.spec.erasedAt);
}

function isDeletion({ spec }: TrashItem): boolean {
  return ['Deleted', 'NamespaceDeleted', 'ReplicaDeleted'].includes(spec.reason);
}

/** A host that misses the end of a swap takes the disks that it has left there for strays. */
function isLeftBehind({ spec }: TrashItem): boolean {
  return ['Stray', 'Swapped'].includes(spec.reason);
}

/** The `spec.group` of the volumes that the healing of this instance has left behind. */
export function nameStrayGroup(instance: string): string {
  return `healing-of-${instance}`;
}

export function wasTrashedBySameHealing(root: TrashItem, item: TrashItem): boolean {
  return item.spec.group === nameStrayGroup(root.spec.of.name) && wasTrashedTogether(root, item);
}
