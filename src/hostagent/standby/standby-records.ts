import type { Capture } from '../../api/capture/consistency.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { CopiedDisk } from '../../api/healing/standby.ts';
import { instanceHostName, storageVolumeName, volumeName } from '../instance/names.ts';
import type { StandbyDisk } from './name-standby-slot-volume.ts';

/** This host's record of one disk of a standby copy. It is written before any of the disk's data. */
export interface StandbyRecord extends CopiedDisk, StandbyDisk {
  /** The timestamp (`at`) of the last complete copy. That copy may have been reported already, so it is not fetched again. */
  readonly doneAt?: string;
  readonly serial?: number;
  /** When the instance began to move from this member. Its former disk then becomes the base of the next transfer here. */
  readonly leftAtMs?: number | undefined;
  /** The Snapshot of that round, and what it reported. */
  readonly snapshotUID?: string;
  readonly capture?: Capture | undefined;
}

export function describeDisk(
  { metadata: { name, namespace = 'default' } }: Instance,
  disk: CopiedDisk,
): StandbyRecord {
  const owner = (disk.kind === 'Instance' ? instanceHostName : storageVolumeName)(namespace, disk.name);
  return { ...disk, hostName: instanceHostName(namespace, name), volume: volumeName(owner, disk.uid) };
}

/** Returns the record's ID, from which `ownerOfVolume` can extract the instance's name. */
export function idOfRecord({ hostName, pool, volume }: StandbyDisk): string {
  return volumeName(hostName, `${pool} ${volume}`);
}
