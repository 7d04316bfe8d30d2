import { cloudInitIdAnnotation } from '../../../api/instance/adoption.ts';
import { bootSettings } from '../../../api/defaults.ts';
import { deviceId } from '../../../api/instance/device-names.ts';
import { mustStayStopped, isStopStateful } from '../../../api/placement/evacuation.ts';
import { expandInstance, type ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import type { Image } from '../../../api/generated/image.ts';
import type {
  Instance,
  InstanceDevice,
  InstanceMigration,
  InstanceReadiness,
} from '../../../api/generated/instance.ts';
import type { NetworkPort } from '../../../api/generated/network-port.ts';
import {
  listDeniedHostAccess,
  describeDeniedHostAccess,
  type HostAccess,
} from '../../../api/instance/host-access.ts';
import { findUnmetRequirement } from '../../../api/image/requirements.ts';
import { isCreatedOnMember, type PerMemberObject } from '../../../api/is-created-on-member.ts';
import type { Network } from '../../../api/generated/network.ts';
import type { Profile } from '../../../api/generated/profile.ts';
import type { RestrictionSpec } from '../../../api/generated/restriction.ts';
import type { StoragePool } from '../../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { parseBytes } from '../../../api/formats/quantity.ts';
import { describeNoRootPool } from '../../../api/storage/describe-no-root-pool.ts';
import { poolHas } from '../../../api/storage/driver-capabilities.ts';
import type { DeviceSpec, DeviceProblem, ResolvedDevice } from '../../device/driver.ts';
import { resolveDisk } from '../../device/disk.ts';
import { resolveCephfsVolume } from '../../device/cephfs-volume.ts';
import { findVolumeMisuse, resolveVolume } from '../../device/volume.ts';
import { buildNetworkHost, resolveNic } from '../../device/nic.ts';
import { resolveNode } from '../../device/node.ts';
import { resolveProxy } from '../../device/proxy.ts';
import { withNetworkPortAddresses } from '../../device/with-network-port-addresses.ts';
import { listHostBoundDevices } from '../backend/memory-ties.ts';
import { hasEnvOrFileInputs } from '../backend/has-inputs.ts';
import { describeInputs } from '../inputs/describe-inputs.ts';
import { readLimits, restrictLimits } from './read-limits.ts';
import type { GuestData, InputsSpec, InstanceLimits, KernelSpec, MachineSpec } from '../driver.ts';
import { isMatchedToHostHardware } from '../../device/find-device-nodes.ts';
import { resolveTpm } from '../../device/tpm.ts';
import { describeUnsupportedSettings } from '../../../api/instance/machines.ts';
import { buildCloudSeed } from '../backend/build-cloud-seed.ts';
import { resolveMachine } from './resolve-machine.ts';
import { isParentType } from '../../../api/network/parent-network.ts';
import { resolveGuestData } from './resolve-guest-data.ts';
import { resolveKernel } from './resolve-kernel.ts';
import { olderCloudInitKeys } from '../../../api/instance/config-keys.ts';
import { describeForbiddenProfileRef } from '../../../api/instance/withheld-profile.ts';

/** The cached objects that an instance refers to. */
export interface InstanceReferenceLookup {
  readonly memberName: string;
  readonly getImage: (name: string) => Image | undefined;
  readonly getProfile: (name: string) => Profile | undefined;
  readonly getPool: (name: string) => StoragePool | undefined;
  readonly getNetwork: (name: string) => Network | undefined;
  readonly getPort: (name: string) => NetworkPort | undefined;
  readonly getVolume: (name: string) => StorageVolume | undefined;
  /** Volumes that are arriving with a move. Their devices are skipped. */
  readonly comingVolumes?: readonly string[];
  readonly cpuModel?: string | undefined;
  readonly cgroupVersion?: 'v1' | 'v2' | undefined;
  /** This member's configuration file for the managed Ceph cluster. */
  readonly cephConfigFile?: string | undefined;
  /** Whether the instance's namespace is a standby. */
  readonly isStandby?: boolean;
  readonly featureLevel?: number | undefined;
  /** Absent if the instance's namespace is not restricted. */
  readonly restriction?: RestrictionSpec | undefined;
  /** The grants of this instance. */
  readonly hostAccess: HostAccess;
}

export type InstanceResolution =
  { readonly kind: 'resolved'; readonly parts: InstanceParts } | BlockedResolution;

/** The instance cannot proceed until another object changes. */
export interface BlockedResolution {
  readonly kind: 'blocked';
  readonly reason: string;
  readonly message: string;
  /** The changes that a running instance can still get, if only some devices are not ready. */
  readonly meanwhile?: { readonly parts: InstanceParts; readonly missingDevices: readonly string[] };
}

export interface InstanceParts {
  readonly pool: StoragePool;
  /** Absent if the image is gone. Needed only until the volume is created. */
  readonly imageDigest?: string;
  /** The size limit of its root disk. */
  readonly rootBytes?: number;
  readonly devices: readonly ResolvedDevice[];
  /** The volumes of its disk devices. */
  readonly volumes?: readonly StorageVolume[];
  /** The devices that `withHostNodes` resolves on the host, by name. */
  readonly followed?: ReadonlyMap<string, InstanceDevice>;
  readonly limits: InstanceLimits;
  readonly environment: Readonly<Record<string, string>>;
  readonly stopGraceMs: number;
  readonly isProtectedFromStart: boolean;
  readonly isProtectedFromDeletion?: true;
  readonly machine?: MachineSpec;
  readonly isNesting: boolean;
  readonly isPrivileged: boolean;
  readonly idCount?: number;
  readonly cpuModel?: string | undefined;
  readonly migration?: InstanceMigration | undefined;
  /** Absent if the spec has no cloud-init settings. */
  readonly cloudInit?: Readonly<Record<string, string>>;
  /** The seed files from LXD's older keys in `config`, for a container without `cloudInit`. They never change its instance ID. */
  readonly olderSeed?: Readonly<Record<string, string>>;
  readonly inputs?: InputsSpec;
  readonly kernel?: KernelSpec;
  readonly guestData?: GuestData;
  /** The readiness checks. */
  readonly readiness: InstanceReadiness;
}

// The grace period is long, because saving the memory takes as long as the disk needs, and the guest cannot delay it.
const savingGraceMs = 3_600_000;
const environmentPrefix = 'environment.';

export function resolveInstance(instance: Instance, world: InstanceReferenceLookup): InstanceResolution {
  const expansion = expandInstance(instance, world.getProfile);
  if (expansion.kind === 'missing') {
    return blocked('ProfileNotFound', `profile "${expansion.profiles.join('", "')}" does not exist`);
  }
  const withheld = describeForbiddenProfileRef(instance, world.getProfile);
  if (withheld !== undefined) return blocked('NotAllowed', withheld);
  const { instance: expanded } = expansion;
  const root = [...expanded.devices.values()].find(({ disk }) => disk?.path === '/')?.disk;
  if (root?.pool === undefined) {
    return blocked(
      'NoRootDisk',
      'there is no root disk: add a disk device with the path "/" and a pool, for example to a profile',
    );
  }
  const pool = world.getPool(root.pool);
  if (pool === undefined || !isCreatedOnMember(pool, world.memberName)) {
    return blocked('PoolNotReady', describeNotReady(`pool ${root.pool}`, pool, world.memberName));
  }
  const unserved = describeNoRootPool(pool) ?? describeUnsupportedSettings(expanded);
  if (unserved !== undefined) return blocked('NotServed', unserved);
  const denied = listDeniedHostAccess(expanded, world.hostAccess);
  if (denied.length > 0) return blocked('NotAllowed', describeDeniedHostAccess(denied, instance.metadata));
  const image = world.getImage(instance.spec.image ?? '');
  const unmet = image && findUnmetRequirement(image, instance, expanded, world.cgroupVersion);
  if (unmet !== undefined) return blocked('ImageRequirementNotMet', unmet);
  const { devices, missing } = resolveDevices(instance, expanded, world);
  const imageDigest = image?.status?.digest;
  const kernel = resolveKernel(expanded);
  const guestData = resolveGuestData(expanded);
  const inputs = describeInputs(expanded);
  const followed = new Map([...expanded.devices].filter(([, device]) => isMatchedToHostHardware(device)));
  const volumes = [...expanded.devices.values()].flatMap(({ disk }) =>
    disk?.volume === undefined ? [] : (world.getVolume(disk.volume) ?? []),
  );
  const parts: InstanceParts = {
    pool,
    devices,
    ...(volumes.length === 0 ? {} : { volumes }),
    ...(followed.size === 0 ? {} : { followed }),
    ...readSizes(instance, expanded, root, world),
    environment: environmentOf(expanded),
    stopGraceMs: readStopGraceMs(instance, expanded, devices),
    isProtectedFromStart: expanded.security.protectedFromStart ?? false,
    ...(expanded.security.protectedFromDeletion === true ? { isProtectedFromDeletion: true } : {}),
    isNesting: expanded.security.nesting ?? false,
    isPrivileged: expanded.security.privileged ?? false,
    ...(expanded.security.idmapSize === undefined ? {} : { idCount: expanded.security.idmapSize }),
    ...resolveSeed(instance, expanded),
    ...(hasEnvOrFileInputs(inputs) && { inputs }),
    ...(Object.keys(kernel).length > 0 && { kernel }),
    ...(guestData && { guestData }),
    readiness: expanded.readiness,
    ...readMobility(expanded, world),
    ...(imageDigest === undefined ? {} : { imageDigest }),
  };
  const [first] = missing;
  if (first === undefined) return { kind: 'resolved', parts };
  return { ...first.blocked, meanwhile: { parts, missingDevices: missing.map(({ id }) => id) } };
}

/** Returns the devices that resolve on their own, even if something else blocks the instance. */
export function listResolvableDevices(
  instance: Instance,
  world: InstanceReferenceLookup,
): readonly DeviceSpec[] {
  const expansion = expandInstance(instance, world.getProfile);
  if (expansion.kind === 'missing') return [];
  return resolveDevices(instance, expansion.instance, world).devices.map(({ spec }) => spec);
}

function resolveSeed(
  { metadata }: Instance,
  { cloudInit, config, isMachine }: ExpandedInstance,
): Pick<InstanceParts, 'cloudInit' | 'olderSeed'> {
  const older = Object.entries(olderCloudInitKeys).flatMap(([field, key]) => {
    const text = config[key] ?? '';
    return text === '' ? [] : [{ field, file: key.replace('user.', ''), text }];
  });
  const hasOwnId =
    Object.keys(cloudInit).length > 0 || metadata.annotations?.[cloudInitIdAnnotation] !== undefined;
  if (!hasOwnId && older.length === 0) return {};
  // Only a container needs a separate seed for LXD's older keys. A VM's cloud-init instance ID is the same either way.
  if (!hasOwnId && !isMachine)
    return { olderSeed: Object.fromEntries(older.map(({ file, text }) => [file, text])) };
  const fields = Object.fromEntries(older.map(({ field, text }) => [field, text]));
  return { cloudInit: buildCloudSeed(metadata, { ...fields, ...cloudInit }) };
}

function readStopGraceMs(
  instance: Instance,
  { boot }: ExpandedInstance,
  devices: readonly ResolvedDevice[],
): number {
  const isShutDownInstead =
    mustStayStopped(instance) &&
    listHostBoundDevices({ devices: devices.map(({ spec }) => spec) }).length > 0;
  return isStopStateful(instance) && !isShutDownInstead
    ? savingGraceMs
    : bootSettings(boot).stopSeconds * 1_000;
}

function readSizes(
  instance: Instance,
  expanded: ExpandedInstance,
  root: NonNullable<InstanceDevice['disk']>,
  { getImage, restriction }: InstanceReferenceLookup,
): Pick<InstanceParts, 'limits' | 'machine' | 'rootBytes'> {
  const limits = restrictLimits(readLimits(expanded.resources, root), restriction);
  const bytes = root.size === undefined ? undefined : parseBytes(root.size);
  if (!expanded.isMachine) return { limits, ...(bytes === undefined ? {} : { rootBytes: bytes }) };

  return {
    machine: resolveMachine(instance, expanded, getImage(instance.spec.image ?? '')),
    limits: { ...limits, ...(bytes === undefined ? {} : { diskBytes: bytes }) },
  };
}

function readMobility(
  { isMachine, migration }: ExpandedInstance,
  { cpuModel }: InstanceReferenceLookup,
): Pick<InstanceParts, 'cpuModel' | 'migration'> {
  return isMachine ? { cpuModel, migration } : {};
}

interface MissingDevice {
  readonly id: string;
  readonly blocked: BlockedResolution;
}

/** Omits the root disk, which is prepared separately. Disks are sorted in mount order. */
function resolveDevices(
  instance: Instance,
  { devices }: ExpandedInstance,
  world: InstanceReferenceLookup,
): { readonly devices: readonly ResolvedDevice[]; readonly missing: readonly MissingDevice[] } {
  const resolved: ResolvedDevice[] = [];
  const missing: MissingDevice[] = [];
  const nics = [...devices].flatMap(([name, { nic }]) => {
    const network = nic && world.getNetwork(nic.network);
    // NICs on a parent interface are omitted, because they may claim any address.
    if (nic === undefined || network === undefined || isParentType(network.spec.type)) return [];
    const desired = buildNetworkHost(instance, name, nic, network);
    const host = withNetworkPortAddresses(desired, network, world.getPort(desired.id));
    return host === undefined ? [] : [{ network, host }];
  });
  for (const [name, device] of devices) {
    if (isMatchedToHostHardware(device) || world.comingVolumes?.includes(device.disk?.volume ?? '') === true)
      continue;
    const id = deviceId(instance.metadata.uid ?? '', name);
    const found =
      device.proxy === undefined
        ? resolveDevice(instance, name, device, world)
        : resolveProxy(id, name, device.proxy, nics);
    if (found === undefined) continue;
    if ('reason' in found) missing.push({ id, blocked: blocked(found.reason, found.message) });
    else resolved.push(found);
  }
  return { devices: resolved.toSorted((a, b) => (targetOf(a) < targetOf(b) ? -1 : 1)), missing };
}

function targetOf({ spec }: ResolvedDevice): string {
  return 'path' in spec ? spec.path : '';
}

function resolveDevice(
  instance: Instance,
  name: string,
  { type, disk, nic, pci, tpm, unixDevice }: InstanceDevice,
  world: InstanceReferenceLookup,
): DeviceProblem | ResolvedDevice | undefined {
  const id = deviceId(instance.metadata.uid ?? '', name);
  if (type === 'tpm') return resolveTpm(id, name, tpm);
  if (disk?.volume !== undefined)
    return resolveVolumeDisk({ id, name, isMachine: instance.spec.type === 'virtual-machine' }, disk, world);
  if (pci !== undefined) return { type: 'machine', spec: { type: 'pci', id, address: pci.address } };
  if (disk?.source !== undefined) return resolveDisk(id, disk, world.hostAccess);
  if (unixDevice !== undefined) return resolveNode(id, type, unixDevice);
  if (nic === undefined) return undefined;
  const network = world.getNetwork(nic.network);
  if (network === undefined || !isCreatedOnMember(network, world.memberName)) {
    return blocked('NetworkNotReady', describeNotReady(`network ${nic.network}`, network, world.memberName));
  }
  return resolveNic(instance, name, nic, network, world.getPort(id), world.memberName);
}

function resolveVolumeDisk(
  { id, name, isMachine }: { readonly id: string; readonly name: string; readonly isMachine: boolean },
  disk: NonNullable<InstanceDevice['disk']>,
  world: InstanceReferenceLookup,
): DeviceProblem | ResolvedDevice {
  const volume = world.getVolume(disk.volume ?? '');
  const pool = volume && world.getPool(volume.spec.pool);
  const misuse = findVolumeMisuse(disk, volume, isMachine);
  if (misuse !== undefined) return misuse;
  if (volume !== undefined && pool !== undefined && poolHas(pool, 'multiMount'))
    return resolveCephfsVolume(id, disk, { volume, pool, isMachine, cephConfigFile: world.cephConfigFile });
  // A volume with cluster scope is not resolved here, because its path belongs to another host.
  return resolveVolume(id, disk, volume?.status?.scope === 'Cluster' ? undefined : volume, name);
}

/** Includes the message from this member's entry in the object's status. */
function describeNotReady(what: string, object: PerMemberObject | undefined, memberName: string): string {
  const part = object?.status?.members?.find(({ name }) => name === memberName);
  return `${what} is not ready on this member${part?.message === undefined ? '' : `: ${part.message}`}`;
}

function environmentOf({ config }: ExpandedInstance): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(config)
      .filter(([key]) => key.startsWith(environmentPrefix))
      .map(([key, value]) => [key.slice(environmentPrefix.length), value]),
  );
}

function blocked(reason: string, message: string): BlockedResolution {
  return { kind: 'blocked', reason, message };
}
