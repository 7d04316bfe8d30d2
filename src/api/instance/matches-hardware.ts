import type { InstanceDeviceGpu, InstanceDeviceUsb } from '../generated/instance.ts';

/** What tells one GPU or USB device from another. */
export type HardwareMarks = Pick<
  InstanceDeviceGpu & InstanceDeviceUsb,
  'pci' | 'productId' | 'serial' | 'vendorId'
>;

/** What a device of an instance leaves out stands for any. Placement and the host have to agree on this. */
export function matchesHardware(asked: HardwareMarks, found: HardwareMarks): boolean {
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
