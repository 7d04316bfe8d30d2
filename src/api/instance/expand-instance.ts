import { instanceProfiles } from '../defaults.ts';
import type {
  Instance,
  InstanceBackup,
  InstanceBoot,
  InstanceCloudInit,
  InstanceDevice,
  InstanceLinux,
  InstanceLiveness,
  InstanceMigration,
  InstanceRaw,
  InstanceReadiness,
  InstanceResources,
  InstanceSecurity,
  InstanceSnapshots,
} from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { mergeInputLists, cloudInitSeedFields, type InputFields } from './inputs.ts';
import { readKeptHwaddrs } from './kept-hwaddrs.ts';
import { vmDefaults } from './machines.ts';
import { withoutContainerSettings } from './container-settings.ts';

/** An instance's settings with its profiles applied. */
export interface ExpandedInstance extends Readonly<InputFields> {
  readonly isMachine?: true;
  /** Set only for a VM with migration settings. */
  readonly migration?: InstanceMigration;
  readonly resources: InstanceResources;
  readonly boot: InstanceBoot;
  readonly cloudInit: InstanceCloudInit;
  readonly readiness: InstanceReadiness;
  readonly security: InstanceSecurity;
  /** `backup`, `linux`, `liveness`, `raw` and `snapshots` are absent if neither a profile nor the instance sets them. */
  readonly backup?: InstanceBackup;
  readonly linux?: InstanceLinux;
  readonly liveness?: InstanceLiveness;
  readonly raw?: InstanceRaw;
  readonly snapshots?: InstanceSnapshots;
  readonly config: Readonly<Record<string, string>>;
  /** Excludes devices of type `none`. */
  readonly devices: ReadonlyMap<string, InstanceDevice>;
}

export type ProfileExpansion =
  | { readonly kind: 'expanded'; readonly instance: ExpandedInstance }
  /** The profiles that the instance names but that do not exist. */
  | { readonly kind: 'missing'; readonly profiles: readonly string[] };

/**
 * Applies the instance's profiles in order, and then its own settings. Fields and config are merged key by key. A device
 * replaces an earlier one of the same name entirely.
 */
export function expandInstance(
  instance: Instance,
  getProfile: (name: string) => Profile | undefined,
): ProfileExpansion {
  const missing = instanceProfiles(instance.spec).filter((name) => getProfile(name) === undefined);
  return missing.length > 0
    ? { kind: 'missing', profiles: missing }
    : { kind: 'expanded', instance: expandWithExistingProfiles(instance, getProfile) };
}

/** Skips missing profiles, because an instance still reserves resources and refers to objects while one is missing. */
export function expandWithExistingProfiles(
  { metadata, spec }: Partial<Pick<Instance, 'metadata'>> & Pick<Instance, 'spec'>,
  getProfile: (name: string) => Profile | undefined,
): ExpandedInstance {
  const isMachine = spec.type === 'virtual-machine';
  const inherited = instanceProfiles(spec).flatMap((name) => getProfile(name)?.spec ?? []);
  const layers = [...(isMachine ? inherited.map(withoutContainerSettings) : inherited), spec];
  const devices = new Map(layers.flatMap((layer) => Object.entries(layer.devices ?? {})));
  // MAC addresses kept from a replaced instance count as reserved, so that the annotation cannot take another instance's.
  for (const [name, hwaddr] of readKeptHwaddrs(metadata) ?? []) {
    const device = devices.get(name);
    if (device?.nic !== undefined) devices.set(name, { ...device, nic: { hwaddr, ...device.nic } });
  }
  const usual = isMachine ? { cpus: vmDefaults.cpus, memory: `${vmDefaults.memoryBytes}` } : undefined;
  const migration = mix(layers.map((layer) => layer.migration));
  return {
    resources: mix<InstanceResources>([usual, ...layers.map((layer) => layer.resources)]),
    boot: mix(layers.map((layer) => layer.boot)),
    cloudInit: mixCloudInit(layers.flatMap((layer) => layer.cloudInit ?? [])),
    ...mergeInputLists(layers),
    readiness: mix(layers.map((layer) => layer.readiness)),
    security: mix(layers.map((layer) => layer.security)),
    ...mixOptional(layers),
    config: mix(layers.map((layer) => layer.config)),
    devices: new Map([...devices].filter(([, device]) => device.type !== 'none')),
    ...(isMachine ? { isMachine } : {}),
    ...(isMachine && Object.keys(migration).length > 0 ? { migration } : {}),
  };
}

/** For each seed file, the last layer with a literal or a `From` reference wins. The SSH keys of all layers are combined. */
function mixCloudInit(layers: readonly InstanceCloudInit[]): InstanceCloudInit {
  const sshKeys = layers.flatMap((layer) => layer.sshKeys ?? []);
  const files = cloudInitSeedFields.map(([field]) => {
    const from = `${field}From` as const;
    const last = layers.findLast((layer) => (layer[field] ?? layer[from]) !== undefined);
    return { [field]: last?.[field], [from]: last?.[from] };
  });
  return mix<InstanceCloudInit>([...files, sshKeys.length > 0 ? { sshKeys } : undefined]);
}

function mixOptional(
  layers: readonly Pick<Profile['spec'], 'backup' | 'linux' | 'liveness' | 'raw' | 'snapshots'>[],
): Pick<ExpandedInstance, 'backup' | 'linux' | 'liveness' | 'raw' | 'snapshots'> {
  const backup = layers.flatMap((layer) => layer.backup ?? []);
  const linux = layers.flatMap((layer) => layer.linux ?? []);
  const liveness = layers.flatMap((layer) => layer.liveness ?? []);
  const raw = layers.flatMap((layer) => layer.raw ?? []);
  const snapshots = layers.flatMap((layer) => layer.snapshots ?? []);
  const sysctl = linux.map((layer) => layer.sysctl).filter((names) => names !== undefined);
  return {
    ...(backup.length > 0 && { backup: mix(backup) }),
    ...(linux.length > 0 && { linux: { ...mix(linux), ...(sysctl.length > 0 && { sysctl: mix(sysctl) }) } }),
    ...(liveness.length > 0 && { liveness: mix(liveness) }),
    ...(raw.length > 0 && { raw: mix(raw) }),
    ...(snapshots.length > 0 && { snapshots: mix(snapshots) }),
  };
}

/** Later layers win; a key that a layer leaves out, or sets to undefined, stays as it is. */
function mix<T extends object>(layers: readonly (T | undefined)[]): T {
  const mixed: Partial<T> = {};
  for (const layer of layers) {
    if (layer === undefined) continue;
    for (const [key, value] of Object.entries(layer)) {
      if (value !== undefined) Reflect.set(mixed, key, value);
    }
  }
  return mixed as T; // every value comes from a layer, and no layer has required fields
}
