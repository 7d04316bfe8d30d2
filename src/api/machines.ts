import type { InstanceDevice, InstanceResources, InstanceSecurity } from './generated/instance.ts';

/** A container without limits has what its member has; a virtual machine needs numbers. */
export const machineDefaults = { cpus: 1, memoryBytes: 1024 ** 3, diskBytes: 10 * 1024 ** 3 };
export const mostMachineNics = 8;
const mostCpus = 255;

interface Asked {
  readonly devices: ReadonlyMap<string, InstanceDevice>;
  readonly resources: InstanceResources;
  readonly security: InstanceSecurity;
}

/** What a virtual machine asks for, itself or by a profile, and cannot have. */
export function findUnservedForMachine({ devices, resources, security }: Asked): readonly string[] {
  const countOf = (type: InstanceDevice['type']): number =>
    [...devices.values()].filter((device) => device.type === type).length;
  return [
    ...(['processes', 'softMemory', 'swap'] as const)
      .filter((key) => resources[key] !== undefined)
      .map((key) => `resources.${key}`),
    ...(['nesting', 'privileged'] as const)
      .filter((key) => security[key] === true)
      .map((key) => `security.${key}`),
    ...[...devices]
      .filter(([, device]) => !isServed(device))
      .map(([name, { type }]) => `the ${type} device "${name}"`),
    ...[...devices]
      .filter(([, { nic }]) => nic?.hostName !== undefined)
      .map(([name]) => `the hostName of "${name}"`),
    ...((resources.cpus ?? 0) > mostCpus ? [`more than ${mostCpus} CPUs`] : []),
    ...(countOf('nic') > mostMachineNics ? [`more than ${mostMachineNics} network cards`] : []),
    ...(countOf('tpm') > 1 ? ['more than one TPM'] : []),
  ];
}

export function sayUnserved(unserved: readonly string[]): string {
  return `not served for a virtual machine: ${unserved.join(', ')}; it can have a root disk, network cards and a TPM`;
}

function isServed({ type, disk, proxy, unixDevice }: InstanceDevice): boolean {
  const hasOthers =
    proxy !== undefined || unixDevice !== undefined || (disk !== undefined && disk.path !== '/');
  return ['disk', 'nic', 'tpm'].includes(type) && !hasOthers;
}
