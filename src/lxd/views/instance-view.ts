import { backupLabel } from '../../api/cluster/backup.ts';
import { instanceProfiles, instanceType } from '../../api/defaults.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { findDefaultHwaddr } from '../../api/instance/device-names.ts';
import { transferLabel } from '../../api/link/replica.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { selectSnapshots, shortNameOf, isLxdBackup } from '../../api/storage/snapshot-names.ts';
import { withSnapshotSettings } from '../../api/storage/snapshot-settings.ts';
import type { Dialect } from '../dialect.ts';
import { instanceRules, profileRules } from '../instance-settings.ts';
import type { LxdDevices, LxdConfigMap } from '../lxd-objects.ts';
import type { ConfigRules } from '../translate-config.ts';
import { toLxdConfig } from './config-view.ts';
import { toLxdDevices, type DeviceViewOptions } from './device-view.ts';
import { goZeroTime, toGoTime } from '../../api/formats/go-time.ts';

/** What instances refer to, by `namespace/name`. */
export interface ReferencedObjects extends ViewContext {
  readonly profiles: ReadonlyMap<string, ConfigAndDevices & Pick<Profile['spec'], 'boot'>>;
  readonly images: ReadonlyMap<string, Image>;
}

export interface ViewContext {
  readonly poolsOfVolumes: ReadonlyMap<string, string>;
  readonly dialect: Dialect | undefined;
}

export interface ConfigAndDevices {
  readonly description: string;
  readonly config: LxdConfigMap;
  readonly devices: LxdDevices;
}

export interface WritableInstance extends ConfigAndDevices {
  readonly architecture: string;
  readonly ephemeral: boolean;
  readonly profiles: readonly string[];
}

export interface InstanceView extends WritableInstance {
  readonly name: string;
  readonly project: string;
  readonly status: string;
  readonly status_code: number;
  readonly stateful: boolean;
  readonly type: string;
  readonly location: string;
  readonly created_at: string;
  readonly last_used_at: string;
  readonly expanded_config: LxdConfigMap;
  readonly expanded_devices: LxdDevices;
}

/** Go's zero time, which LXD uses for a timestamp that is not set. */
const statusCodes = {
  Stopped: 102,
  Running: 103,
  Starting: 106,
  Stopping: 107,
  Frozen: 110,
  Error: 112,
} as const;

export function toLxdStatus({
  status,
}: Pick<Instance, 'status'>): Pick<InstanceView, 'status' | 'status_code'> {
  const { state = 'Pending' } = status ?? {};
  // LXD reports an instance of an offline member as Error.
  const known =
    state === 'Unknown' ? 'Error' : state === 'Pending' || state === 'Preparing' ? 'Stopped' : state;
  return { status: known, status_code: statusCodes[known] };
}

export function deviceViewOptionsFor(
  object: Instance | Profile,
  { poolsOfVolumes, dialect }: ViewContext,
): DeviceViewOptions {
  return { findPool: (volume) => poolsOfVolumes.get(keyInNamespaceOf(object, volume)), dialect };
}

export function configRulesFor(object: Instance | Profile, { dialect }: ViewContext): ConfigRules {
  if (!isInstance(object)) return { ...profileRules, dialect };
  return { ...instanceRules, dialect, instanceType: instanceType(object.spec) };
}

function isInstance(object: Instance | Profile): object is Instance {
  return object.kind !== 'Profile';
}

export function toLxdProfile(profile: Profile, context: ViewContext): ConfigAndDevices {
  return {
    config: toLxdConfig(configRulesFor(profile, context), profile),
    description: profile.spec.description ?? '',
    devices: toLxdDevices(profile, deviceViewOptionsFor(profile, context)),
  };
}

/** Returns the fields that a PUT can change, which the ETag covers. They include no `volatile.*` or `image.*` keys. */
export function toLxdWritableFields(instance: Instance, around: ReferencedObjects): WritableInstance {
  const { architecture, description = '', ephemeral = false } = instance.spec;
  return {
    architecture: architecture ?? findImage(instance, around)?.status?.architecture ?? 'x86_64',
    config: toLxdConfig(configRulesFor(instance, around), instance),
    devices: toLxdDevices(instance, deviceViewOptionsFor(instance, around)),
    ephemeral,
    description,
    profiles: instanceProfiles(instance.spec),
  };
}

export function toLxdInstance(instance: Instance, around: ReferencedObjects): InstanceView {
  const { metadata, spec, status } = instance;
  const own = toLxdWritableFields(instance, around);
  const layers = [
    ...own.profiles.flatMap((name) => around.profiles.get(keyInNamespaceOf(instance, name)) ?? []),
    own,
  ];
  const all = Object.entries(Object.assign({}, ...layers.map(({ devices }) => devices)) as LxdDevices);
  const devices = Object.fromEntries(all);
  const state = showOwnState(instance, devices, findImage(instance, around));
  return {
    ...own,
    ...toLxdStatus(instance),
    name: metadata.name,
    project: metadata.namespace ?? '',
    type: instanceType(spec),
    location: status?.member ?? '',
    created_at: metadata.creationTimestamp ?? goZeroTime,
    last_used_at: status?.startedAt ?? '1970-01-01T00:00:00Z',
    stateful: spec.statefulStop === true && status?.state === 'Stopped',
    config: { ...own.config, ...state },
    expanded_config: Object.assign({}, ...layers.map(({ config }) => config), state) as LxdConfigMap,
    expanded_devices: devices,
  };
}

/** Returns the snapshots of instances, oldest first, without backups and the temporary ones of a Transfer or a cluster backup. */
export function selectShownSnapshots(all: readonly Snapshot[]): readonly Snapshot[] {
  return selectSnapshots(all, 'Instance').filter(
    (one) =>
      (one.metadata.labels?.[transferLabel] ?? one.metadata.labels?.[backupLabel]) === undefined &&
      !isLxdBackup(one),
  );
}

/** Returns undefined unless the snapshot has settings that a client can read. Its creator may have supplied any JSON. */
function showSnapshotSettings(
  snapshot: Snapshot,
  instance: Instance,
  around: ReferencedObjects,
): InstanceView | undefined {
  const then = withSnapshotSettings(instance, snapshot);
  if (then === undefined) return undefined;
  try {
    const view = toLxdInstance(then, around);
    const maps = [view.config, view.expanded_config, ...Object.values(view.expanded_devices)];
    const texts: readonly unknown[] = [...view.profiles, ...maps.flatMap((map) => Object.values(map))];
    return texts.every((text) => typeof text === 'string') ? view : undefined;
  } catch {
    return undefined;
  }
}

/** A snapshot without settings, such as one of an earlier release, shows those that the instance has now. */
export function toLxdSnapshot(snapshot: Snapshot, instance: Instance, around: ReferencedObjects) {
  const then = showSnapshotSettings(snapshot, instance, around) ?? toLxdInstance(instance, around);
  const { architecture, config, devices, ephemeral, profiles, last_used_at } = then;
  return {
    architecture,
    config,
    devices,
    ephemeral,
    expanded_config: then.expanded_config,
    expanded_devices: then.expanded_devices,
    profiles,
    last_used_at,
    name: shortNameOf(snapshot),
    created_at: toGoTime(snapshot.status?.takenAt ?? snapshot.metadata.creationTimestamp),
    expires_at: toGoTime(snapshot.spec.expiresAt),
    stateful: snapshot.spec.stateful === true,
    size: -1,
  };
}

/** Returns undefined if the Image has been updated since the disk was created from it. */
function findImage(instance: Instance, { images }: ReferencedObjects): Image | undefined {
  const image = images.get(keyInNamespaceOf(instance, instance.spec.image ?? ''));
  return (instance.status?.imageDigest ?? image?.status?.digest) === image?.status?.digest
    ? image
    : undefined;
}

/** ID map keys that show no shift. After a refresh lxc copies the source's keys, and LXD rejects a write without these. */
const unshifted = {
  'volatile.idmap.base': '0',
  'volatile.idmap.current': '[]',
  'volatile.last_state.idmap': '[]',
};

function showOwnState(
  { metadata, spec, status }: Instance,
  devices: LxdDevices,
  image: Image | undefined,
): LxdConfigMap {
  const nics = Object.entries(devices).filter(
    ([, { type, hwaddr }]) => type === 'nic' && hwaddr === undefined,
  );
  const isUp = status?.state === 'Running' || status?.state === 'Frozen';
  return {
    ...Object.fromEntries(
      Object.entries(image?.status?.properties ?? {}).map(([key, value]) => [`image.${key}`, value]),
    ),
    ...(status?.imageDigest?.startsWith('sha256:') === true && {
      'volatile.base_image': status.imageDigest.replace('sha256:', ''),
    }),
    ...Object.fromEntries(
      nics.map(([name]) => [`volatile.${name}.hwaddr`, findDefaultHwaddr(metadata, name)]),
    ),
    ...(instanceType(spec) === 'container' && unshifted),
    'volatile.last_state.power': isUp ? 'RUNNING' : 'STOPPED',
    'volatile.uuid': metadata.uid ?? '',
  };
}
