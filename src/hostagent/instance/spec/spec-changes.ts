import { isDeepStrictEqual } from 'node:util';
import type { DeviceSpec } from '../../device/driver.ts';
import { roundIdCount } from '../../exec/id-map.ts';
import { findLiveApplicableSpec } from '../backend/machine-changes.ts';
import { differsOnlyInMtu } from '../backend/other-mtu.ts';
import type { RuntimeSpec } from '../driver.ts';
import { normalizePath } from '../../../api/instance/device-paths.ts';

/**
 * When a change affects a running instance. `atFirstBoot`: the next start provides it, but cloud-init reads it only under a new
 * instance ID. `never`: the field does not affect how the instance runs.
 */
type Effect = 'atFirstBoot' | 'atNextStart' | 'atOnce' | 'never';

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
  seedInputs: 'atFirstBoot',
  limits: 'atOnce',
  devices: 'atOnce',
  keepsMemory: 'never',
  machine: 'atNextStart',
  diskId: 'never',
  isNesting: 'atNextStart',
  isPrivileged: 'atNextStart',
  idCount: 'atNextStart',
  cpuModel: 'atNextStart',
  cloudInit: 'atFirstBoot',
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

const commandHint = 'application (that start fails if the image has no command, as a system image has none)';

export interface SpecChanges {
  readonly hasOtherLimits: boolean;
  readonly unplugged: readonly DeviceSpec[];
  readonly plugged: readonly DeviceSpec[];
  /** The names of the pending fields, for messages. */
  readonly atNextStart: readonly string[];
  /** The names of the changed fields that a restart does not apply. */
  readonly atFirstBoot: readonly string[];
  /** The container asks for more IDs than it runs with. It cannot start unless its disk has that many. */
  readonly needsMoreIds: boolean;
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
  const needsMoreIds = (wanted.idCount ?? 0) > roundIdCount(runsWith.idCount);
  const lacksCommand = runsWith.application === undefined && wanted.application?.command === undefined;
  const isPromised = (field: string): boolean => !isLive(field) && !(field === 'idCount' && needsMoreIds);
  const listChanged = (effect: Effect): readonly string[] =>
    fields
      .filter((field) => effects[field] === effect && isPromised(field) && isChanged(field))
      .map((field) => (field === 'application' && lacksCommand ? commandHint : (apiNames[field] ?? field)));
  const seed = listChanged('atFirstBoot');
  const runsAgain = getsNewCloudInitId(runsWith, wanted);
  return {
    hasOtherLimits: isChanged('limits'),
    unplugged: without(runsWith.devices, wanted.devices).filter(
      (device) => !staysPlugged(device, wanted.devices),
    ),
    plugged: added.filter((_device, index) => takenPaths[index] === undefined),
    atNextStart: listChanged('atNextStart').concat(
      runsAgain ? seed : [],
      waiting,
      takenPaths.flatMap((path) => (path === undefined ? [] : `the second mount at ${path}`)),
    ),
    atFirstBoot: runsAgain ? [] : seed,
    needsMoreIds,
  };
}

/** A container gets another ID with its first `cloudInit`. A VM always has a seed, whose ID is its UID by default. */
function getsNewCloudInitId(runsWith: RuntimeSpec, wanted: RuntimeSpec): boolean {
  const findId = ({ cloudInit, machine, uid }: RuntimeSpec): string | undefined =>
    cloudInit?.['meta-data']?.split('\n')[0] ?? (machine && `instance-id: ${uid}`);
  return findId(wanted) !== undefined && findId(wanted) !== findId(runsWith);
}

/** Returns the reason and the message for `Prepared`, or undefined if no change waits. */
export function describePendingChanges({
  atNextStart,
  atFirstBoot,
  needsMoreIds,
}: SpecChanges):
  { readonly reason: 'NotAppliedByRestart' | 'RestartNeeded'; readonly message: string } | undefined {
  const parts = [
    atNextStart.length > 0 && `takes effect at the next start: ${atNextStart.join(', ')}`,
    atFirstBoot.length > 0 &&
      `a restart does not apply ${atFirstBoot.join(', ')}, because cloud-init runs only once: rebuild the instance, or run "cloud-init clean" in it before a restart`,
    needsMoreIds &&
      'the next start fails unless the disk was created with that security.idmap.size: lower it, or use "muster copy" to get a disk with more IDs',
  ];
  const message = parts.filter((part) => part !== false).join('; ');
  if (message === '') return undefined;
  // An InstanceSet restarts a replica for `RestartNeeded`.
  if (atNextStart.length === 0 || needsMoreIds) return { reason: 'NotAppliedByRestart', message };
  return { reason: 'RestartNeeded', message };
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
