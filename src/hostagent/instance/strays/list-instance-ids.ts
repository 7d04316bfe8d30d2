import type { InstanceDisks } from '../disk/instance-disks.ts';
import type { InstanceDriver } from '../driver.ts';
import type { InstanceRecords } from '../../storage/instance-records.ts';
import { volumeName } from '../../shared/instance-names.ts';

export interface HostInventory {
  readonly disks: Pick<InstanceDisks, 'listOf'>;
  readonly driver: Pick<InstanceDriver, 'observe'>;
  readonly records: Pick<InstanceRecords, 'listOf'>;
}

/** Returns the IDs of all instances that have this name on this host, or have left something under it. */
export async function listInstanceIds(
  { disks, driver, records }: HostInventory,
  hostName: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const ids = new Set([...(await records.listOf(hostName)), ...(await disks.listOf(hostName, signal))]);
  const observed = await driver.observe(hostName, signal);
  // A container whose UID is unknown adds no ID if others were found, because it is assumed to be one of those.
  if (observed !== undefined && (observed.uid !== '' || ids.size === 0)) {
    ids.add(volumeName(hostName, observed.uid));
  }
  return [...ids];
}
