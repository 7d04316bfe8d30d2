import { isDeepStrictEqual } from 'node:util';
import { vmDefaults } from '../../../api/instance/machines.ts';
import type { DeviceSpec } from '../../device/driver.ts';
import type { RuntimeSpec } from '../driver.ts';
import { differsOnlyInMtu } from './other-mtu.ts';

/** A VM's hotplug capacity: the total number of CPUs, and the memory that can be added to its boot memory. */
export const hotplugLimits = { cpuCount: 16, memorySlots: 16, memoryBytes: 32 * 1024 ** 3 } as const;

// Linux hot-adds memory in blocks of this size.
const memoryBlockBytes = 128 * 1024 ** 2;

/** Returns the closest spec that a running VM can reach live, and descriptions of the changes that need a restart. */
export function findLiveApplicableSpec(
  runsWith: RuntimeSpec,
  wanted: RuntimeSpec,
): { readonly spec: RuntimeSpec; readonly waiting: readonly string[] } {
  if (wanted.machine === undefined) return { spec: wanted, waiting: [] };
  const { cpuCount = vmDefaults.cpus, memoryBytes = vmDefaults.memoryBytes } = runsWith.limits;
  const { cpuCount: cpus = vmDefaults.cpus, memoryBytes: bytes = vmDefaults.memoryBytes } = wanted.limits;
  const added = bytes - memoryBytes;
  // A guest reads the MTU only when it first detects the NIC.
  const kept = wanted.devices.map(
    (device) => runsWith.devices.find((had) => differsOnlyInMtu(had, device)) ?? device,
  );
  const waits = {
    'the MTU': !isDeepStrictEqual(kept, wanted.devices),
    cpus: cpus < cpuCount || cpus > Math.max(cpuCount, hotplugLimits.cpuCount),
    memory: added < 0 || added % memoryBlockBytes !== 0 || added > hotplugLimits.memoryBytes,
    'the TPM and PCI devices': !isDeepStrictEqual(
      runsWith.devices.filter(isFixed),
      wanted.devices.filter(isFixed),
    ),
  };
  const limits = {
    ...wanted.limits,
    ...(waits.cpus ? { cpuCount } : {}),
    ...(waits.memory ? { memoryBytes } : {}),
  };
  const devices = [...kept.filter((device) => !isFixed(device)), ...runsWith.devices.filter(isFixed)];
  return {
    spec: { ...wanted, limits, devices },
    waiting: Object.entries(waits).flatMap(([name, lazyAction]) => (lazyAction ? [name] : [])),
  };
}

function isFixed({ type }: DeviceSpec): boolean {
  return type === 'pci' || type === 'tpm';
}
