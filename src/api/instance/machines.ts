import type {
  InstanceDevice,
  InstanceResources,
  InstanceSecurity,
  InstanceSpec,
} from '../generated/instance.ts';
import { listContainerSettings } from './container-settings.ts';

/** A container without limits can use all of its member's resources, but a VM needs fixed sizes. */
export const vmDefaults = { cpus: 1, memoryBytes: 1024 ** 3, diskBytes: 10 * 1024 ** 3 };
export const maxVmNics = 8;
export const maxSataDrives = 4;
export const newestHardwareVersion = 2;
/** The UEFI variables, with Microsoft's certificates, that a VM with Secure Boot starts from. */
export const secureBootTemplate = '/usr/share/OVMF/OVMF_VARS_4M.ms.fd';
const maxCpus = 255;

/** Pins the hardware version of a VM that is recreated from an export or a backup. It would otherwise get the newest one. */
export function withPinnedHardwareVersion(spec: InstanceSpec): InstanceSpec {
  return spec.type === 'virtual-machine' ? { ...spec, hardwareVersion: spec.hardwareVersion ?? 1 } : spec;
}

/** `os` is the property of an image, such as "Windows 11". */
export function isWindowsOs(os = ''): boolean {
  return /windows/i.test(os);
}

interface RequestedSettings extends Pick<InstanceSpec, 'boot' | 'linux' | 'migration' | 'raw'> {
  readonly devices: ReadonlyMap<string, InstanceDevice>;
  readonly resources: InstanceResources;
  readonly security: InstanceSecurity;
}

/** Returns the requested settings and devices that a VM does not support. */
export function findUnsupportedVmSettings(asked: RequestedSettings): readonly string[] {
  const { devices, migration, resources } = asked;
  const countOf = (type: InstanceDevice['type']): number =>
    [...devices.values()].filter((device) => device.type === type).length;
  return [
    // In a VM's own spec, `nesting` requests nested virtualization. In a profile, it applies only to containers.
    ...listContainerSettings(asked).filter((path) => path !== 'security.nesting'),
    // A VM has no exit code.
    ...(asked.boot?.restartPolicy === 'OnFailure' ? ['boot.restartPolicy OnFailure'] : []),
    ...(asked.boot?.firmware === 'BIOS' && asked.security.secureBoot === true
      ? ['boot.firmware BIOS together with security.secureBoot']
      : []),
    // The target of a live move would compute a different memory size from the percentage.
    ...(resources.memory?.endsWith('%') === true && migration?.stateful === true
      ? ['memory in percent together with migration.stateful']
      : []),
    ...[...devices].flatMap(([name, device]) => {
      const fault = findFault(device);
      return fault === undefined ? [] : [`the ${device.type} device "${name}" (${fault})`];
    }),
    ...[...devices]
      .filter(([, { nic }]) => nic?.hostName !== undefined)
      .map(([name]) => `the hostName of "${name}"`),
    ...((resources.cpus ?? 0) > maxCpus ? [`more than ${maxCpus} CPUs`] : []),
    ...(countOf('nic') > maxVmNics ? [`more than ${maxVmNics} NICs`] : []),
    ...(countOf('tpm') > 1 ? ['more than one TPM'] : []),
  ];
}

/** Describes the requested features that the instance's type does not support, or returns undefined if there are none. */
export function describeUnsupportedSettings(
  asked: RequestedSettings & { readonly isMachine?: true },
): string | undefined {
  if (!asked.isMachine) {
    const card = [...asked.devices].find(([, { type, pci }]) => type === 'pci' || pci !== undefined);
    return card && `not supported for a container: the pci device "${card[0]}"`;
  }
  const unserved = findUnsupportedVmSettings(asked);
  return unserved.length === 0 ? undefined : `not supported for a virtual machine: ${unserved.join(', ')}`;
}

/** Returns a hint if a VM does not support the device, otherwise undefined. */
function findFault({ type, disk = {}, pci, proxy, unixDevice }: InstanceDevice): string | undefined {
  const faults = [
    [disk.source === 'tmpfs:', 'mount a tmpfs in the guest instead'],
    [disk.propagation === 'rslave', 'mount propagation is not supported'],
    [proxy !== undefined && proxy.nat !== true, 'it needs nat'],
    [type === 'gpu', 'pass the GPU through as a pci device'],
    [type === 'pci' && pci === undefined, 'it needs an address'],
    [
      type === 'unix-char' || (unixDevice !== undefined && type !== 'unix-block'),
      'only block devices are supported',
    ],
  ] as const;
  return faults.find(([isSo]) => isSo)?.[1];
}
