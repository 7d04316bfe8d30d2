// Links a root disk to the volumes that it was last used with. Its host records them, so that the link outlives a healing,
// a rename, a deletion and the loss of the database.
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import { identityOf } from '../identity.ts';
import { nameDiskOf } from './disk-names.ts';
import { readDiskID } from './disk-requests.ts';

export interface VolumeLink {
  readonly name: string;
  readonly identity: string;
  /** The volume's name in its pool. */
  readonly disk: string;
  /** Tells this host's files from those that the volume has had before or after on any host. */
  readonly epoch: number;
  readonly diskID: string;
}

/** What an item's manifest has beside its object. An item of release 0.5.0 has neither field. */
export interface ItemLinks {
  /** Of an instance. */
  readonly volumes?: readonly VolumeLink[] | undefined;
  /** Of a volume that has stayed behind on a host: which files these are. */
  readonly leftBehind?: Pick<VolumeLink, 'disk' | 'epoch'> | undefined;
}

export function buildVolumeLink(volume: StorageVolume): VolumeLink {
  return {
    name: volume.metadata.name,
    identity: identityOf(volume.metadata),
    disk: nameDiskOf(volume),
    epoch: volume.status?.epoch ?? 0,
    diskID: readDiskID(volume),
  };
}

export function readItemLinks({ spec }: TrashItem): ItemLinks {
  return (JSON.parse(spec.manifest) as { readonly links?: ItemLinks }).links ?? {}; // a member wrote it
}

export function findVolumeLink(root: TrashItem, volume: string): VolumeLink | undefined {
  return readItemLinks(root).volumes?.find(({ name }) => name === volume);
}

/** Whether the volume still has the content that the link was made with, apart from later writes to it. */
export function isLinkCurrent(link: VolumeLink, volume: StorageVolume): boolean {
  const { healed, setBackEpoch = 0 } = volume.status ?? {};
  // A volume that was restored after its deletion is another object, which counts its epochs and disks from the start.
  if (nameDiskOf(volume) !== link.disk) return identityOf(volume.metadata) === link.identity;
  return readDiskID(volume) === link.diskID && Math.max(healed?.epoch ?? 0, setBackEpoch) <= link.epoch;
}
