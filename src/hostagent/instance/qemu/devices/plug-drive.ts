import { constants } from 'node:os';
import { join } from 'node:path';
import { isJsonObject, asObject } from '../../../../base/json-object.ts';
import type { DriveSpec } from '../../../device/driver.ts';
import { formatFlags } from '../../../exec/format-flags.ts';
import { HostError } from '../../../exec/host-error.ts';
import { machineDiskFile } from '../../../storage/content/unpack-disk.ts';
import { findRawDevice } from '../../../storage/raw/raw-device.ts';
import { canUseDirectIo } from '../can-use-direct-io.ts';
import { canUseIoUring } from '../can-use-io-uring.ts';
import { ignoreAlreadyRemoved } from '../change-machine.ts';
import { isVersion1 } from '../hardware/version.ts';
import type { MachineTools } from '../machine-tools.ts';
import type { QmpMonitor } from '../monitor.ts';
import { bootIndexOf, countSataSlots } from './bays.ts';
import { awaitDeviceRelease, isPlugged, removeDevice, toQemuId, type HotplugContext } from './plugging.ts';

/** A raw file or a block device of this host. QEMU gets it as a descriptor, so neither its path nor its owner matters. */
interface Drive extends Partial<DriveSpec> {
  readonly id: string;
  readonly name: string;
  readonly file: string;
  readonly isDevice?: boolean;
  /** The device is a volume's raw disk, which the host never mounts. */
  readonly isRaw?: boolean;
}

const longestSerial = 36;

export async function plugVolume(
  tools: HotplugContext,
  volume: DriveSpec,
  signal: AbortSignal,
): Promise<void> {
  const device = await findRawDevice(volume.base);
  const place =
    device === undefined
      ? { file: join(volume.base, machineDiskFile) }
      : { file: device, isDevice: true, isRaw: true };
  await plugDrive(tools, { ...volume, ...place }, signal);
}

/** If the drive is already attached, only notifies the guest of its new size. */
export async function plugDrive(tools: HotplugContext, drive: Drive, signal: AbortSignal): Promise<void> {
  const { bays, monitor, start } = tools;
  const id = toQemuId(drive.id);
  if (await isPlugged(tools, id, signal)) return announceSize(tools, drive, signal);
  const slot = bays.drives.indexOf(drive.id);
  const isSata = slot < countSataSlots(start.spec.machine);
  if (isSata && (await findSataDrive(monitor, id, signal)) !== undefined) return;
  await closeDrive(tools, id, signal);
  await openDrive(tools, drive, signal);
  const serial = drive.name.replaceAll(/[^\w-]/g, '_').slice(0, longestSerial);
  const bootIndex = bootIndexOf(start.spec, drive.id, slot);
  // From version 2, the root disk is LUN 0 of the first target, so that the guest finds it first.
  const place = { bus: 'scsi.0', 'scsi-id': slot, lun: isVersion1(start.spec) ? 0 : 1, bootindex: bootIndex };
  const driver = drive.medium === 'iso' ? 'scsi-cd' : 'scsi-hd';
  try {
    if (isSata) await insertCd(monitor, { node: id, port: slot, bootIndex }, signal);
    else
      await monitor.ask('device_add', { driver, id, drive: id, serial, device_id: serial, ...place }, signal);
  } catch (error) {
    await unplugDrive(tools, id, signal);
    throw error;
  }
}

/** A SCSI unplug needs no cooperation from the guest. */
export async function unplugDrive(tools: MachineTools, id: string, signal: AbortSignal): Promise<void> {
  const sataDrive = await findSataDrive(tools.monitor, id, signal);
  if (sataDrive === undefined) await removeDevice(tools, id, signal);
  else await ejectCd(tools.monitor, sataDrive, signal);
  await closeDrive(tools, id, signal);
}

async function openDrive(
  { commands, monitor }: MachineTools,
  { id, name, file, isDevice = false, isRaw, isReadOnly = false, isShared }: Drive,
  signal: AbortSignal,
): Promise<void> {
  const isDirect = isDevice || (await canUseDirectIo(commands, file, signal));
  // For a sparse file, the kernel's AIO would block QEMU's main thread while it allocates.
  const fileAio = !isDevice && isDirect && (await canUseIoUring(commands, signal)) ? 'io_uring' : 'threads';
  const flags = formatFlags({ b: isDevice, d: isDirect, n: isRaw, r: isReadOnly, s: isShared });
  const node = {
    'node-name': toQemuId(id),
    driver: isDevice ? 'host_device' : 'file',
    'read-only': isReadOnly,
    discard: 'unmap',
    locking: 'off',
    cache: { direct: isDirect },
    aio: isDevice ? 'native' : fileAio,
  };
  await monitor
    .lend({ file, flags }, 'blockdev-add', (filename) => ({ ...node, filename }), signal)
    .catch((error: unknown) => {
      if (!(error instanceof HostError) || error.failed?.exitCode !== constants.errno.EBUSY) throw error;
      throw new HostError(
        'InUse',
        `attaching disk ${name}: another VM is using it; several VMs can share it only if all are readOnly, or the volume was already shared`,
      );
    });
}

/** QEMU releases the file shortly after the device. */
function closeDrive(tools: MachineTools, id: string, signal: AbortSignal): Promise<void> {
  const isHeld = async (): Promise<boolean> => {
    await tools.monitor.ask('blockdev-del', { 'node-name': id }, signal).catch(ignoreAlreadyRemoved);
    return (await readBytes(tools, id, signal)) !== undefined;
  };
  return awaitDeviceRelease(tools, isHeld, signal);
}

async function announceSize(
  tools: MachineTools,
  { id, isReadOnly, sizeBytes: size }: Drive,
  signal: AbortSignal,
): Promise<void> {
  // QEMU cannot resize a read-only disk, and would truncate a disk that is already larger.
  if (size === undefined || isReadOnly === true || size <= ((await readBytes(tools, id, signal)) ?? size))
    return;
  await tools.monitor.ask('block_resize', { 'node-name': id, size }, signal);
}

async function readBytes(
  { monitor }: MachineTools,
  id: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  const nodes = await monitor.list('query-named-block-nodes', { flat: true }, signal);
  const image = nodes.find((node) => node['node-name'] === id)?.['image'];
  return isJsonObject(image) ? Number(image['virtual-size']) : undefined;
}

/** Returns the SATA drive that has this block node as its CD. */
async function findSataDrive(
  monitor: QmpMonitor,
  node: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const drives = await monitor.list('query-block', {}, signal);
  const { qdev } = drives.find(({ inserted }) => asObject(inserted)['node-name'] === node) ?? {};
  return typeof qdev === 'string' && /^cd\d$/.test(qdev) ? qdev : undefined;
}

async function insertCd(
  monitor: QmpMonitor,
  { node, port, bootIndex }: { readonly node: string; readonly port: number; readonly bootIndex: number },
  signal: AbortSignal,
): Promise<void> {
  const id = `cd${port}`;
  await ejectCd(monitor, id, signal);
  await setBootIndex(monitor, id, bootIndex, signal);
  await monitor.ask('blockdev-insert-medium', { id, 'node-name': node }, signal);
  await monitor.ask('blockdev-close-tray', { id }, signal);
}

/** Ejects the CD even if the guest has locked the tray. */
async function ejectCd(monitor: QmpMonitor, id: string, signal: AbortSignal): Promise<void> {
  await setBootIndex(monitor, id, -1, signal);
  await monitor.ask('eject', { id, force: true }, signal);
}

async function setBootIndex(
  monitor: QmpMonitor,
  id: string,
  value: number,
  signal: AbortSignal,
): Promise<void> {
  await monitor.ask('qom-set', { path: `/machine/peripheral/${id}`, property: 'bootindex', value }, signal);
}
