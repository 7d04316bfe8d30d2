import type { InstanceDeviceGpu, InstanceDeviceUsb } from '../generated/instance.ts';

/** The attributes that identify a GPU or USB device. */
export type HardwareIdentifiers = Pick<
  InstanceDeviceGpu & InstanceDeviceUsb,
  'pci' | 'productId' | 'serial' | 'vendorId'
>;

/** An attribute that the instance's device omits matches any value. Placement and the host must use the same rule. */
export function matchesHardware(asked: HardwareIdentifiers, found: HardwareIdentifiers): boolean {
  return (
    fits(asked.vendorId, found.vendorId) &&
    fits(asked.productId, found.productId) &&
    fits(asked.pci, found.pci) &&
    fits(asked.serial, found.serial)
  );
}

function fits(asked: string | undefined, found: string | undefined): boolean {
  return asked === undefined || asked === found;
}
