import { vmDefaults, maxVmNics } from '../../../api/instance/machines.ts';
import { mebibyte } from '../../../base/sizes.ts';
import type { NicSpec } from '../../device/driver.ts';
import { HostError } from '../../exec/host-error.ts';
import type { InstanceLimits, RuntimeSpec } from '../driver.ts';

/** The IDs of NICs by PCI slot. An empty string is a free slot. Guests name interfaces after the slot. */
export type NicPciSlots = readonly string[];

export function nicsOf({ devices }: Pick<RuntimeSpec, 'devices'>): readonly NicSpec[] {
  return devices.filter((device) => device.type === 'nic');
}

export function sizeOf({
  cpuCount = vmDefaults.cpus,
  memoryBytes = vmDefaults.memoryBytes,
}: InstanceLimits): { readonly cpuCount: number; readonly memoryMib: number } {
  return { cpuCount, memoryMib: Math.ceil(memoryBytes / mebibyte) };
}

/** Existing devices keep their slots. New ones take the free slots in the order of their names. */
export function assignSlots(
  before: NicPciSlots,
  devices: readonly Pick<NicSpec, 'id' | 'name'>[],
  count = maxVmNics,
  what = 'a NIC',
): NicPciSlots {
  const waiting = devices
    .filter(({ id }) => !before.includes(id))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const slots = Array.from(
    { length: count },
    (_, slot) => (devices.find(({ id }) => id === before[slot]) ?? waiting.shift())?.id ?? '',
  );
  if (waiting.length > 0)
    throw new HostError('NoSpace', `finding a slot for ${what}: all ${count} are taken`);
  return slots;
}
