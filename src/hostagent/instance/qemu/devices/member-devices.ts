import { basename } from 'node:path';
import type { DeviceSpec, NicSpec, DeviceNodeSpec, TpmSpec } from '../../../device/driver.ts';
import { HostError } from '../../../exec/host-error.ts';
import { createRecordStore } from '../../../shared/record-store.ts';
import type { NicPciSlots } from '../machine-shape.ts';
import type { MachineStart } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { assignDeviceSlots, portOf, usbController, type DeviceSlots } from './bays.ts';
import { plugDrive, plugVolume, unplugDrive } from './plug-drive.ts';
import { plugDirectory, unplugDirectory } from './plug-directory.ts';
import {
  stopDeviceHelper,
  isPlugged,
  removeDevice,
  startDeviceHelper,
  toQemuId,
  type HotplugContext,
} from './plugging.ts';

/** A host resource that is attached to a VM. It is plugged in the same way before the boot and while the VM runs. */
type MemberDevice = Exclude<DeviceSpec, NicSpec | TpmSpec>;

export function isHostDevice(device: DeviceSpec): device is MemberDevice {
  return device.type !== 'nic' && device.type !== 'tpm';
}

/** Plugs the host devices into a QEMU that has not run its guest yet. */
export async function plugHostDevicesAtStart(
  tools: MachineTools,
  start: MachineStart,
  signal: AbortSignal,
): Promise<void> {
  const devices = start.spec.devices.filter(isHostDevice);
  if (devices.length === 0) return;
  const plugging = await prepare(tools, start);
  for (const device of devices) await plug(plugging, device, signal);
  // The firmware receives the boot order only at a reset. A VM with saved memory has none of these devices.
  if (devices.some(({ type }) => type !== 'proxy')) await tools.monitor.ask('system_reset', {}, signal);
}

/** Plugs the drives into a QEMU that waits for incoming memory, in the bays that they had on the source. */
export async function plugDrivesAtSavedSlots(
  tools: MachineTools,
  start: MachineStart,
  drives: NicPciSlots | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (drives === undefined) return;
  await createRecordStore<DeviceSlots>(tools.home).put('bays', { drives, cards: [] });
  const plugging = await prepare(tools, start);
  for (const device of start.spec.devices) if (device.type === 'drive') await plug(plugging, device, signal);
}

/** Returns undefined if no volume is attached as a drive. */
export async function readDriveSlots(
  tools: MachineTools,
  { spec }: MachineStart,
): Promise<NicPciSlots | undefined> {
  if (spec.devices.every(({ type }) => type !== 'drive')) return undefined;
  return (await createRecordStore<DeviceSlots>(tools.home).get('bays'))?.drives;
}

/** Plugs a host device into the VM. The recorded `start` must already include the device. */
export async function plugHostDevice(
  tools: MachineTools,
  start: MachineStart,
  device: MemberDevice,
  signal: AbortSignal,
): Promise<void> {
  await plug(await prepare(tools, start), device, signal);
}

export function unplugHostDevice(
  tools: MachineTools,
  device: MemberDevice,
  signal: AbortSignal,
): Promise<void> {
  if (device.type === 'proxy') return stopDeviceHelper(tools, device.id, signal);
  if (device.type === 'directory') return unplugDirectory(tools, device, signal);
  return unplugDrive(tools, toQemuId(device.id), signal);
}

async function prepare(tools: MachineTools, start: MachineStart): Promise<HotplugContext> {
  const records = createRecordStore<DeviceSlots>(tools.home);
  // An unreadable record only loses the order of the devices, and does not fail the start.
  const bays = assignDeviceSlots(
    await records.get('bays').catch(() => undefined),
    start.spec.devices,
    start.spec.machine,
  );
  await records.put('bays', bays);
  return { ...tools, start, bays };
}

function plug(tools: HotplugContext, device: MemberDevice, signal: AbortSignal): Promise<unknown> {
  const { id } = device;
  switch (device.type) {
    case 'drive':
      return plugVolume(tools, device, signal);
    case 'directory':
      return plugDirectory(tools, device, signal);
    case 'node':
      if (device.kind === 'char') return plugUsb(tools, device, signal);
      return plugDrive(
        tools,
        { id, name: basename(device.path), file: device.source, isDevice: true },
        signal,
      );
    case 'pci':
      return tools.monitor.ask(
        'device_add',
        { driver: 'vfio-pci', id, sysfsdev: `/${device.address}`, bus: portOf(tools.bays, id) },
        signal,
      );
    case 'proxy':
      return startDeviceHelper(tools, id, [`--rules=${device.natRules ?? ''}`], signal);
    case 'tmpfs':
      throw new HostError('NotSupported', 'attaching a tmpfs to a virtual machine');
  }
}

async function plugUsb(tools: HotplugContext, node: DeviceNodeSpec, signal: AbortSignal): Promise<void> {
  const { bays, monitor } = tools;
  const id = toQemuId(node.id);
  if (!(await isPlugged(tools, usbController, signal))) {
    const controller = { driver: 'qemu-xhci', id: usbController, p2: 15, p3: 15 };
    await monitor.ask('device_add', { ...controller, bus: portOf(bays, usbController) }, signal);
  }
  await removeDevice(tools, id, signal);
  const device = { driver: 'usb-host', id, bus: `${usbController}.0` };
  await monitor.lend(
    { file: node.source, flags: 'c' },
    'device_add',
    (hostdevice) => ({ ...device, hostdevice }),
    signal,
  );
}
