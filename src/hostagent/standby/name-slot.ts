import { volumeName } from '../instance/names.ts';

/** One disk in the standby copy of an instance. */
export interface StandbyDisk {
  /** The instance's name on the host. A volume that has changed users may temporarily be in the copies of both. */
  readonly hostName: string;
  /** The original's name in its pool. */
  readonly volume: string;
  readonly pool: string;
}

/**
 * Copies alternate between two volumes, so that the last complete one is never written to. Neither name can be
 * an instance's.
 */
export function nameSlot({ hostName, volume }: StandbyDisk, serial: number): string {
  return volumeName(`standby${serial % 2}_${volume}`, hostName);
}
