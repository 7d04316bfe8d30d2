import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { nameSlot, type StandbyDisk } from './name-slot.ts';

/** Renames a standby copy to its original's name. Returns true once that is done; the caller polls until then. */
export async function promoteCopy(
  disks: Pick<InstanceDisks, 'changeSnapshot' | 'find' | 'isBusy'>,
  disk: StandbyDisk,
  serial: number,
  signal: AbortSignal,
): Promise<boolean> {
  const { pool, volume } = disk;
  const slot = nameSlot(disk, serial);
  if (disks.isBusy(slot)) return false;
  if ((await disks.find(pool, volume, signal)) !== undefined) return true;
  const request = { doing: 'promoting its standby copy', wake: () => undefined };
  disks.changeSnapshot(pool, { action: 'renameVolume', volume: slot, to: volume }, request);
  return false;
}
