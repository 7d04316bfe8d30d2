import { machineDefaults, maxMachineNics } from '../../../api/instance/machines.ts';
import { mebibyte } from '../../../base/sizes.ts';
import type { NicSpec } from '../../device/driver.ts';
import { HostError } from '../../exec/host-error.ts';
import { hotplugLimits } from '../backend/machine-changes.ts';
import type { InstanceLimits, InstanceSpec } from '../driver.ts';

/** The IDs of NICs by PCI slot. An empty string is a free slot. Guests name interfaces after the slot. */
export type Slots = readonly string[];

export function nicsOf({ devices }: Pick<InstanceSpec, 'devices'>): readonly NicSpec[] {
  return devices.filter((device) => device.type === 'nic');
}

export function sizeOf({
  cpuCount = machineDefaults.cpus,
  memoryBytes = machineDefaults.memoryBytes,
}: InstanceLimits): { readonly cpuCount: number; readonly memoryMib: number } {
  return { cpuCount, memoryMib: Math.ceil(memoryBytes / mebibyte) };
}

/** Returns how much hot-pluggable memory fits into the guest's physical addresses. */
export function fitHotplugMib(memoryMib: number, addressBits: number): number {
  // QEMU also needs 4 GiB for the low addresses, 32 GiB for PCI devices, and 1 GiB to align each slot.
  const takenGib = 4 + 32 + hotplugLimits.memorySlots + Math.ceil(memoryMib / 1_024);
  return Math.max(
    0,
    Math.min((2 ** (addressBits - 30) - takenGib) * 1_024, hotplugLimits.memoryBytes / mebibyte),
  );
}

/** Existing devices keep their slots. New ones take the free slots in the order of their names. */
export function assignSlots(
  before: Slots,
  devices: readonly Pick<NicSpec, 'id' | 'name'>[],
  count = maxMachineNics,
  what = 'a NIC',
): Slots {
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
