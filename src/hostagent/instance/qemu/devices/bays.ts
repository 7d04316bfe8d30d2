import { maxSataDrives } from '../../../../api/instance/machines.ts';
import type { DeviceSpec } from '../../../device/driver.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { assignSlots, type NicPciSlots } from '../machine-shape.ts';

/** The positions of host devices in a VM: a SCSI target or a PCI port. */
export type DeviceSlots = Readonly<Record<'cards' | 'drives', NicPciSlots>>;

// The firmware scans 32 SCSI targets, and each PCI port makes every boot longer.
export const deviceSlotCounts = { drives: 32, cards: 8 } as const;

/** All USB devices share this controller, which stays until the VM stops. */
export const usbController = 'usb';

export function assignDeviceSlots(
  before: DeviceSlots | undefined,
  devices: readonly DeviceSpec[],
  machine?: RuntimeSpec['machine'],
): DeviceSlots {
  const nodes = devices.filter((device) => device.type === 'node');
  const attached = devices.filter((device) => device.type === 'drive');
  const sataCount = countSataSlots(machine);
  const cds = attached.filter(({ medium }) => sataCount > 0 && medium === 'iso');
  const drives = [
    ...attached.filter((device) => !cds.includes(device)),
    ...nodes.filter(({ kind }) => kind === 'block').map(({ id, path }) => ({ id, name: path })),
  ];
  const hasUsb = nodes.some(({ kind }) => kind === 'char') || before?.cards.includes(usbController) === true;
  const cards = devices
    .filter(({ type }) => type === 'directory' || type === 'pci')
    .map(({ id }) => id)
    .concat(hasUsb ? [usbController] : [])
    .map((id) => ({ id, name: id }));
  return {
    drives: [
      ...assignSlots(before?.drives.slice(0, sataCount) ?? [], cds, sataCount, 'a CD'),
      ...assignSlots(
        before?.drives.slice(sataCount) ?? [],
        drives,
        deviceSlotCounts.drives - sataCount,
        'a disk',
      ),
    ],
    cards: assignSlots(
      before?.cards ?? [],
      cards,
      deviceSlotCounts.cards,
      'a shared directory or a PCI device',
    ),
  };
}

/** In a Windows VM, the first bays of `drives` are its SATA CD drives. */
export function countSataSlots(machine: RuntimeSpec['machine']): number {
  return machine?.isWindows === true ? maxSataDrives : 0;
}

export function portOf({ cards }: DeviceSlots, id: string): string {
  return `card${cards.indexOf(id)}`;
}

/** The firmware tries the lowest index first. */
export function bootIndexOf({ machine }: Pick<RuntimeSpec, 'machine'>, id: string, slot = 0): number {
  const order = machine?.bootOrder ?? ['root'];
  return order.includes(id) ? order.indexOf(id) : order.length + slot;
}
