import type { InstanceDeviceGpu, InstanceDeviceUsb } from '../generated/instance.ts';

/** What tells one GPU or USB device from another. */
const marks = ['pci', 'productId', 'serial', 'vendorId'] as const;
export type HardwareMarks = Pick<InstanceDeviceGpu & InstanceDeviceUsb, (typeof marks)[number]>;

/** What a device of an instance leaves out stands for any. Placement and the host have to agree on this. */
export function matchesHardware(asked: HardwareMarks, found: HardwareMarks): boolean {
  return marks.every((mark) => asked[mark] === undefined || asked[mark] === found[mark]);
}
