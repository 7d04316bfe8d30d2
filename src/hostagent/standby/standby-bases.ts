// A standby copy is the base of a move to its member, and the disk that a move leaves behind is the base of the way back.
import type { Instance } from '../../api/generated/instance.ts';
import { ownerOfVolume } from '../shared/instance-names.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { StorageStep } from '../storage/driver.ts';
import { type StandbyDisk, nameStandbySlotVolume } from './name-standby-slot-volume.ts';
import { type StandbyRecord, idOfRecord } from './standby-records.ts';

export interface StandbyBases {
  /** See `ReceiveVolumeRequest.bases`. */
  list(pool: string, volume: string): Promise<readonly string[]>;
  /** Returns the steps that precede the deletion of this volume. */
  planKeeping(pool: string, volume: string): Promise<readonly StorageStep[]>;
}

/** A sender keeps its side of a stream for as long. */
const keptMs = 86_400_000;
const firstSerial = 1;

export function createStandbyBases(records: Pick<RecordStore<StandbyRecord>, 'get' | 'list'>): StandbyBases {
  async function find(pool: string, volume: string): Promise<StandbyRecord | undefined> {
    const id = (await records.list()).find(
      (one) => one === idOfRecord({ hostName: ownerOfVolume(one), pool, volume }),
    );
    // A damaged record costs only a full transfer.
    return id === undefined ? undefined : records.get(id).catch(() => undefined);
  }
  return {
    async list(pool, volume) {
      const record = await find(pool, volume);
      return record === undefined ? [] : listStandbySlotVolumes(record, record.serial ?? firstSerial);
    },
    async planKeeping(pool, volume) {
      const record = await find(pool, volume);
      return record?.leftAtMs === undefined
        ? []
        : [{ action: 'keepBase', volume, to: nameStandbySlotVolume(record, firstSerial) }];
    },
  };
}

/** Returns both volumes of a standby copy, beginning with the one of this round. */
export function listStandbySlotVolumes(disk: StandbyDisk, serial: number): readonly string[] {
  return [nameStandbySlotVolume(disk, serial), nameStandbySlotVolume(disk, serial + 1)];
}

/** Whether the instance, or its next standby copy, may soon come to the member that it has left. */
export function mayReturnToFormerMember(
  instance: Instance | undefined,
  memberName: string,
  sinceMs: number,
): boolean {
  const { evacuation, member, move, standby } = instance?.status ?? {};
  if (instance?.spec.standby === undefined || instance.metadata.deletionTimestamp !== undefined) return false;
  if (move?.from === memberName || move?.to === memberName) return true;
  if (member === memberName || sinceMs > keptMs) return false;
  const isUnassigned = standby === undefined || standby.member === member;
  const isFirstHere = standby?.member === memberName && standby.copy === undefined;
  return isUnassigned || isFirstHere || evacuation?.from === memberName;
}
