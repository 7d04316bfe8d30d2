import { isDeepStrictEqual } from 'node:util';
import type { DeviceSpec } from '../../device/driver.ts';
import { findLiveApplicableSpec } from '../backend/machine-changes.ts';
import { differsOnlyInMtu } from '../backend/other-mtu.ts';
import type { RuntimeSpec } from '../driver.ts';
import { normalizePath } from '../../../api/instance/device-paths.ts';

/** When a change affects a running instance. `never`: the field does not affect how the instance runs. */
type Effect = 'atNextStart' | 'atOnce' | 'never';

const effects = {
  name: 'never',
  uid: 'never',
  epoch: 'never',
  hostname: 'atNextStart',
  rootfs: 'atNextStart',
  environment: 'atNextStart',
  env: 'atNextStart',
  envFrom: 'atNextStart',
  fileDirectories: 'atNextStart',
  seedInputs: 'atNextStart',
  limits: 'atOnce',
  devices: 'atOnce',
  keepsMemory: 'never',
  machine: 'atNextStart',
  diskId: 'never',
  isNesting: 'atNextStart',
  isPrivileged: 'atNextStart',
  idCount: 'atNextStart',
  cpuModel: 'atNextStart',
  cloudInit: 'atNextStart',
  application: 'atNextStart',
  kernelModules: 'atNextStart',
  sysctl: 'atNextStart',
  hostIds: 'atNextStart',
  rawLxc: 'atNextStart',
  intercepted: 'atNextStart',
  hasGuestSocket: 'atNextStart',
  guestData: 'never',
} as const satisfies Record<keyof RuntimeSpec, Effect>;

/** The fields that change while an instance runs. `test/host/hostagent/live-changes.test.ts` must have rows for each. */
export type LiveField = {
  [Field in keyof RuntimeSpec]-?: (typeof effects)[Field] extends 'atOnce' ? Field : never;
}[keyof RuntimeSpec];

/** The user-facing names of fields, where they differ from the names here. */
const apiNames: Partial<Record<keyof RuntimeSpec, string>> = {
  machine: 'virtual hardware, Secure Boot, huge pages or boot order',
  fileDirectories: 'the paths of files',
  seedInputs: 'the references and SSH keys of cloudInit',
  isNesting: 'security.nesting',
  isPrivileged: 'security.privileged',
  idCount: 'security.idmap.size',
  kernelModules: 'linux.kernel_modules',
  sysctl: 'linux.sysctl',
  hostIds: 'raw.idmap',
  rawLxc: 'raw.lxc',
  intercepted: 'security.syscalls.intercept',
  hasGuestSocket: 'security.devlxd',
  cpuModel: "the cluster's cpuBaselines",
};

export interface SpecChanges {
  readonly hasOtherLimits: boolean;
  readonly unplugged: readonly DeviceSpec[];
  readonly plugged: readonly DeviceSpec[];
  /** The names of the pending fields, for messages. */
  readonly atNextStart: readonly string[];
}

/** Compares the effective spec with the defined one. A device with any change is unplugged and plugged in again. */
export function findChanges(runsWith: RuntimeSpec, defined: RuntimeSpec): SpecChanges {
  const { spec: wanted, waiting } = findLiveApplicableSpec(runsWith, defined);
  const isChanged = (field: keyof RuntimeSpec): boolean => !isDeepStrictEqual(runsWith[field], wanted[field]);
  const fields = Object.keys(effects) as (keyof RuntimeSpec)[]; // the type of `effects` has exactly these keys
  // In a VM, these apply only to exec, which always uses their current values.
  const isLive = (field: string): boolean =>
    wanted.machine !== undefined && ['env', 'envFrom'].includes(field);
  const added = without(wanted.devices, runsWith.devices);
  const staying = without(wanted.devices, added);
  const takenPaths = added.map((device) => findTakenPath(device, staying, runsWith));
  return {
    hasOtherLimits: isChanged('limits'),
    unplugged: without(runsWith.devices, wanted.devices).filter(
      (device) => !staysPlugged(device, wanted.devices),
    ),
    plugged: added.filter((_device, index) => takenPaths[index] === undefined),
    atNextStart: fields
      .filter((field) => effects[field] === 'atNextStart' && !isLive(field) && isChanged(field))
      .map((field) => apiNames[field] ?? field)
      .concat(
        waiting,
        takenPaths.flatMap((path) => (path === undefined ? [] : `the second mount at ${path}`)),
      ),
  };
}

/** A disk that has grown, or a NIC with a new MTU, is updated without an unplug, because the guest is using it. */
function staysPlugged(had: DeviceSpec, wanted: readonly DeviceSpec[]): boolean {
  const now = wanted.find(({ id }) => id === had.id);
  if (now?.type === 'nic') return differsOnlyInMtu(had, now);
  return (
    had.type === 'drive' &&
    now?.type === 'drive' &&
    had.base === now.base &&
    had.isReadOnly === now.isReadOnly
  );
}

function without(devices: readonly DeviceSpec[], others: readonly DeviceSpec[]): readonly DeviceSpec[] {
  return devices.filter((device) => !others.some((other) => isDeepStrictEqual(device, other)));
}

/**
 * Returns the path of a new device if another mount stays at exactly that path. A live attach would always cover the
 * other mount, whereas at boot the order of the devices decides. Admission cannot reject this, because the other device
 * may come from a profile.
 */
function findTakenPath(
  device: DeviceSpec,
  staying: readonly DeviceSpec[],
  { fileDirectories = [] }: RuntimeSpec,
): string | undefined {
  const path = findDiskPath(device);
  const taken = [...staying.map(findDiskPath), ...fileDirectories.map(normalizePath)];
  return taken.includes(path) ? path : undefined;
}

function findDiskPath(device: DeviceSpec): string | undefined {
  return device.type === 'directory' || device.type === 'tmpfs' ? normalizePath(device.path) : undefined;
}
