import type { Capture } from '../../api/capture/consistency.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { CopiedDisk, StandbySync } from '../../api/healing/standby.ts';
import { instanceHostName, storageVolumeName, volumeName } from '../shared/instance-names.ts';
import type { StandbyDisk } from './name-standby-slot-volume.ts';

/** This host's record of one disk of a standby copy. It is written before any of the disk's data. */
export interface StandbyRecord extends CopiedDisk, StandbyDisk {
  /** The timestamp (`at`) of the last complete copy. That copy may have been reported already, so it is not fetched again. */
  readonly doneAt?: string;
  readonly serial?: number;
  /** The serial of the round that has begun to overwrite one of the two volumes. */
  readonly receiving?: number;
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

/** Whether this host has completed that round, and has not overwritten it since. A recovered database may name an old one. */
export function isRoundKept(record: StandbyRecord | undefined, round: StandbySync): boolean {
  if (record?.doneAt === undefined || (record.receiving ?? 0) > round.serial + 1) return false;
  // Early releases recorded no serial.
  if (record.serial === undefined || record.serial === round.serial + 1) return true;
  return record.serial === round.serial && record.doneAt === round.at;
}

/** Returns the record's ID, from which `ownerOfVolume` can extract the instance's name. */
export function idOfRecord({ hostName, pool, volume }: StandbyDisk): string {
  return volumeName(hostName, `${pool} ${volume}`);
}
