import type { InstanceSpec } from '../api/generated/instance.ts';
import type { Profile } from '../api/generated/profile.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { instanceRules, profileRules } from './instance-settings.ts';
import type {
  LxdDevices,
  LxdInstance,
  LxdProfile,
  LxdVolume,
  Translation,
  LxdConfigMap,
} from './lxd-objects.ts';
import { pickDescription, translateConfig, type ConfigRules } from './translate-config.ts';
import { defaultNameMapper, translateDevices, type NameMapper } from './translate-devices.ts';
import { volumeRules } from './volume-settings.ts';
import { withoutContainerSettings } from '../api/instance/container-settings.ts';
import { isWindowsOs } from '../api/instance/machines.ts';

// LXD's default size for a VM's root disk.
const usualMachineDisk = '10GiB';

export function translateProfile(profile: LxdProfile, naming: NameMapper): Translation<Profile['spec']> {
  return translateLayer(profile, profileRules, naming);
}

/** The result has no image and is stopped. NICs from profiles are copied into it, so that it keeps its MAC addresses. */
export function translateInstance(
  instance: LxdInstance,
  naming = defaultNameMapper,
): Translation<InstanceSpec> {
  const { architecture = '', ephemeral } = instance;
  const isMachine = instance.type === 'virtual-machine';
  const devices = listOwnDevices(instance, isMachine);
  const { spec, left } = translateLayer({ ...instance, devices }, instanceRules, naming);
  return {
    spec: {
      ...(isMachine && { type: 'virtual-machine' }),
      ...(isMachine && isWindowsOs(instance.config?.['image.os']) && { guestOS: 'Windows' }),
      ...(architecture !== '' && { architecture: architecture as InstanceSpec['architecture'] }), // the API validates the name
      running: false,
      ...(ephemeral === true && { ephemeral }),
      profiles: (instance.profiles ?? []).map((name) => naming.nameOf('profile', name)),
      ...(isMachine ? withoutContainerSettings(spec) : spec),
    },
    left: [...(isApplication(instance) ? ['everything, because it runs an OCI image'] : []), ...left],
  };
}

/** Whether this is an Incus application container: its disk has no init, and its command is stored outside the disk. */
export function isApplication({ config }: LxdInstance): boolean {
  return config?.['volatile.container.oci'] === 'true';
}

function translateLayer(layer: LxdProfile, own: ConfigRules, naming: NameMapper): Translation<object> {
  const config = translateConfig(layer.config ?? {}, own);
  const devices = translateDevices(layer.devices ?? {}, naming);
  const hasDevices = Object.keys(devices.spec).length > 0;
  return {
    spec: { ...pickDescription(layer), ...config.spec, ...(hasDevices && { devices: devices.spec }) },
    left: [...config.left, ...devices.left],
  };
}

function listOwnDevices({ config, devices, expanded_devices }: LxdInstance, isMachine: boolean): LxdDevices {
  const own = Object.entries({ ...expanded_devices, ...devices }).flatMap(([name, device]) => {
    const noted = (key: string): LxdConfigMap => {
      const value = config?.[`volatile.${name}.${key}`];
      return value === undefined ? {} : { [key]: value };
    };
    const { type, path, pool, source } = device;
    if (type === 'nic') return [[name, { ...noted('hwaddr'), ...noted('name'), ...device }] as const];
    if (isMachine && type === 'disk' && path === '/')
      return [[name, { size: usualMachineDisk, ...device }] as const];
    // Copy volume devices from profiles too: members may have volumes of the same name, and the instance needs its own.
    const isVolume = pool !== undefined && source !== undefined;
    return isVolume || devices?.[name] !== undefined ? [[name, device] as const] : [];
  });
  return Object.fromEntries(own);
}

/** `pool` is the pool's name in Muster. */
export function translateVolume(volume: LxdVolume, pool: string): Translation<StorageVolume['spec']> {
  const { spec, left } = translateConfig(volume.config ?? {}, volumeRules);
  const { content_type: contentType } = volume;
  const ofDisk = contentType === 'block' ? ({ contentType, size: usualMachineDisk } as const) : {};
  const iso = contentType === 'iso' ? ({ contentType, size: undefined } as const) : {};
  return { spec: { pool, ...pickDescription(volume), ...ofDisk, ...spec, ...iso }, left };
}
