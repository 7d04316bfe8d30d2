import { isJsonObject } from '../../../base/json-object.ts';
import { mebibyte } from '../../../base/sizes.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { roundRawBytes } from '../../storage/raw/raw-device.ts';
import { hotplugLimits } from '../backend/machine-changes.ts';
import type { DiskRate, InstanceLimits, RuntimeSpec } from '../driver.ts';
import { sizeOf } from './machine-shape.ts';
import type { QmpMonitor } from './monitor.ts';
import { buildMemoryBackend } from './hardware/memory.ts';

/** Grows the disk, CPUs and memory. Each step queries QEMU first, so an interrupted change can simply be repeated. */
export async function growMachine(
  monitor: QmpMonitor,
  { limits, machine }: RuntimeSpec,
  signal: AbortSignal,
): Promise<void> {
  const { cpuCount, memoryMib } = sizeOf(limits);
  if (limits.diskBytes !== undefined) await growDisk(monitor, limits.diskBytes, signal);
  await addCpus(monitor, cpuCount, signal);
  await addMemory(monitor, machine, memoryMib * mebibyte, signal);
}

/** Returns the VM's actual size, which shows how far `growMachine` got. */
export async function readSize(monitor: QmpMonitor, signal: AbortSignal): Promise<InstanceLimits> {
  return {
    cpuCount: (await monitor.list('query-cpus-fast', {}, signal)).length,
    memoryBytes: (await readMemory(monitor, signal)).allBytes,
    diskBytes: await readDiskBytes(monitor, signal),
  };
}

async function readMemory(
  monitor: QmpMonitor,
  signal: AbortSignal,
): Promise<Record<'addedBytes' | 'allBytes', number>> {
  const { 'base-memory': base, 'plugged-memory': added = 0 } = await monitor.read(
    'query-memory-size-summary',
    signal,
  );
  // Main memory may be slightly larger than requested: see `sizeMainMemory`.
  return {
    addedBytes: Number(added),
    allBytes: Math.round(Number(base) / mebibyte) * mebibyte + Number(added),
  };
}

export async function throttleDisk(
  monitor: QmpMonitor,
  { diskRead, diskWrite }: InstanceLimits,
  signal: AbortSignal,
): Promise<void> {
  const count = (rate: DiskRate | undefined, unit: DiskRate['unit']): number =>
    rate?.unit === unit ? rate.count : 0;
  const bytes = { bps: 0, bps_rd: count(diskRead, 'bytes'), bps_wr: count(diskWrite, 'bytes') };
  const operations = {
    iops: 0,
    iops_rd: count(diskRead, 'operations'),
    iops_wr: count(diskWrite, 'operations'),
  };
  await monitor.ask('block_set_io_throttle', { device: 'root', ...bytes, ...operations }, signal);
}

async function addCpus(monitor: QmpMonitor, count: number, signal: AbortSignal): Promise<void> {
  const places = (await monitor.list('query-hotpluggable-cpus', {}, signal)).toReversed().slice(0, count);
  for (const { type, props, 'qom-path': taken } of places) {
    if (taken === undefined && isJsonObject(props))
      await monitor.ask('device_add', { driver: type, ...props }, signal);
  }
}

async function addMemory(
  monitor: QmpMonitor,
  machine: RuntimeSpec['machine'],
  bytes: number,
  signal: AbortSignal,
): Promise<void> {
  const { addedBytes, allBytes } = await readMemory(monitor, signal);
  const size = bytes - allBytes;
  if (size <= 0) return;
  const { length: slot } = await monitor.list('query-memory-devices', {}, signal);
  if (slot >= hotplugLimits.memorySlots || addedBytes + size > hotplugLimits.memoryBytes)
    throw new HostError(
      'NotSupported',
      'adding memory: that much cannot be hot-plugged; the change takes effect at the next start',
    );
  const id = `memory${slot}`;
  if (await hasQomChild(monitor, '/objects', id, signal)) await monitor.ask('object-del', { id }, signal);
  await monitor.ask('object-add', buildMemoryBackend(machine, id, size), signal);
  await monitor.ask('device_add', { driver: 'pc-dimm', memdev: id }, signal);
}

export async function readDiskBytes(monitor: QmpMonitor, signal: AbortSignal): Promise<number> {
  const { inserted } =
    (await monitor.list('query-block', {}, signal)).find(({ device }) => device === 'root') ?? {};
  return isJsonObject(inserted) && isJsonObject(inserted['image'])
    ? Number(inserted['image']['virtual-size'])
    : NaN;
}

async function growDisk(monitor: QmpMonitor, bytes: number, signal: AbortSignal): Promise<void> {
  const present = await readDiskBytes(monitor, signal);
  const size = Math.ceil(bytes / mebibyte) * mebibyte;
  if (size > present) await monitor.ask('block_resize', { device: 'root', size }, signal);
  // The size of a disk that has been in a block device pool is rounded up.
  if (roundRawBytes(size) >= present) return;
  const has = `${Math.ceil(present / mebibyte)}MiB`;
  throw new HostError(
    'NotSupported',
    `resizing the root disk: it has ${has} and cannot shrink; set at least that size`,
  );
}

/** Ignores QEMU's refusal to remove something that is already gone or being removed. */
export function ignoreAlreadyRemoved(error: unknown): void {
  if (!isHostError(error, 'CommandFailed', 'NotFound')) throw error;
}

export async function hasQomChild(
  monitor: QmpMonitor,
  path: string,
  id: string,
  signal: AbortSignal,
): Promise<boolean> {
  return (await monitor.list('qom-list', { path }, signal)).some(({ name }) => name === id);
}
