import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { nameStandbySlotVolume, type StandbyDisk } from './name-standby-slot-volume.ts';

/**
 * Renames a standby copy to its original's name; the caller polls while that is under way. Returns `Missing` if there is no
 * copy, as on a replaced host. The disk is then reported as lost, so that a backup can restore it.
 */
export async function promoteCopy(
  disks: Pick<InstanceDisks, 'changeSnapshot' | 'find' | 'isBusy'>,
  disk: StandbyDisk,
  serial: number,
  signal: AbortSignal,
): Promise<'Done' | 'Missing' | 'UnderWay'> {
  const { pool, volume } = disk;
  const slot = nameStandbySlotVolume(disk, serial);
  if (disks.isBusy(slot)) return 'UnderWay';
  if ((await disks.find(pool, volume, signal)) !== undefined) return 'Done';
  if ((await disks.find(pool, slot, signal)) === undefined) return 'Missing';
  const request = { doing: 'promoting its standby copy', wake: () => undefined };
  disks.changeSnapshot(pool, { action: 'renameVolume', volume: slot, to: volume }, request);
  return 'UnderWay';
}
