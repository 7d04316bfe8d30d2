import { volumeName } from '../shared/instance-names.ts';

/** One disk in the standby copy of an instance. */
export interface StandbyDisk {
  /** The instance's name on the host. A volume that was moved between instances may briefly be in both their copies. */
  readonly hostName: string;
  /** The original's name in its pool. */
  readonly volume: string;
  readonly pool: string;
}

/**
 * Names one of the two volumes between which standby copies alternate, so that the last complete copy is never written
 * to. Neither name can collide with an instance's.
 */
export function nameStandbySlotVolume({ hostName, volume }: StandbyDisk, serial: number): string {
  return volumeName(`standby${serial % 2}_${volume}`, hostName);
}
