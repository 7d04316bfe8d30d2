import type { InstanceDevice, InstanceSpec } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import type { LxdDevices, LxdInstance } from '../../lxd/lxd-objects.ts';
import { translateInstance, isApplication } from '../../lxd/translate-instance.ts';
import { UsageError } from '../../base/usage-error.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { printableText } from '../../base/tar/entry.ts';
import { placeholderPoolName } from './backup.ts';

export interface AdaptInstanceFlags {
  readonly config: readonly string[];
  readonly device: readonly string[];
  readonly profile: readonly string[];
  /** Whether the instance gets any profiles. False with `--no-profiles`. */
  readonly profiles: boolean;
  readonly network?: string | undefined;
  readonly storage?: string | undefined;
}

/** The cluster's existing objects. A list is undefined if the user may not read it; the instance then reports what is missing. */
export interface ExistingClusterObjects {
  readonly profiles: readonly Profile[] | undefined;
  readonly networks: readonly string[] | undefined;
  readonly pools: readonly string[] | undefined;
  readonly volumes: readonly string[] | undefined;
}

export interface AdaptedInstance {
  readonly spec: InstanceSpec;
  /** Settings that have no equivalent. */
  readonly left: readonly string[];
  /** Messages about what differs from the original. */
  readonly notes: readonly string[];
}

/** Adapts a foreign instance to this cluster's profiles, pools and networks. If one is missing, throws with a suggested fix. */
export function adaptInstanceToCluster(
  original: LxdInstance,
  flags: AdaptInstanceFlags,
  here: ExistingClusterObjects,
): AdaptedInstance {
  if (!flags.profiles && flags.profile.length > 0)
    throw new UsageError('--profile and --no-profiles cannot be used together');
  if (isApplication(original))
    throw new UsageError(
      'it runs an OCI image; import its volumes, and run the image again with "muster launch"',
    );
  const requested = withOptions(flags.profiles ? original : withoutProfiles(original), flags);
  const { spec, left } = translateInstance(requested);
  const profiles = flags.profile.length > 0 ? [...flags.profile] : (spec.profiles ?? []);
  const known = here.profiles?.map(({ metadata }) => metadata.name);
  for (const name of profiles)
    requireHere(
      'profile',
      name,
      known,
      'choose others with --profile, or pass --no-profiles to copy their settings into the instance',
    );
  const find = (name: string) => here.profiles?.find(({ metadata }) => metadata.name === name);
  const usual = expandWithExistingProfiles({ spec: { profiles } }, find).devices;
  const notes = flags.profiles ? describeInherited(requested) : [];
  const fitting = { flags, here, usual, notes };
  const devices = Object.entries(spec.devices ?? {}).map(([name, device]) => {
    const isOwn = Object.hasOwn(requested.devices ?? {}, name);
    return [
      name,
      device.nic === undefined ? fitDisk(name, device, fitting) : fitNic(name, device, isOwn, fitting),
    ] as const;
  });
  if (flags.network !== undefined && !devices.some(([, { nic }]) => nic !== undefined))
    devices.push(['eth0', { type: 'nic', nic: { network: flags.network } }]);
  const own = devices.length === 0 ? {} : { devices: Object.fromEntries(devices) };
  return { spec: { ...spec, profiles, ...own }, left, notes };
}

function withoutProfiles(instance: LxdInstance): LxdInstance {
  const config = { ...instance.expanded_config, ...instance.config };
  return {
    ...instance,
    profiles: [],
    config,
    devices: { ...instance.expanded_devices, ...instance.devices },
  };
}

/** Applies `--config` and `--device`, in LXD's syntax. An empty value removes a key. */
function withOptions(instance: LxdInstance, flags: AdaptInstanceFlags): LxdInstance {
  let devices: LxdDevices = instance.devices ?? {};
  for (const text of flags.device) {
    const [name = '', ...words] = text.split(',');
    const given = Object.fromEntries(readKeyValues(words));
    const before = given['type'] === undefined ? { ...instance.expanded_devices, ...devices }[name] : {};
    if (before === undefined || words.length === 0)
      throw new UsageError(
        `--device "${text}": write a device name and settings, such as eth0,network=lan; a new device needs type=`,
      );
    devices = { ...devices, [name]: { ...before, ...given } };
  }
  return {
    ...instance,
    devices,
    config: { ...instance.config, ...Object.fromEntries(readKeyValues(flags.config)) },
  };
}

function describeInherited({ config, devices, expanded_config, expanded_devices }: LxdInstance): string[] {
  const keys = Object.keys(expanded_config ?? {}).filter((key) => !Object.hasOwn(config ?? {}, key));
  const others = Object.entries(expanded_devices ?? {}).filter(([name, { type, path, size, pool }]) => {
    const isSettled = type === 'nic' || (path === '/' ? size === undefined : pool !== undefined);
    return !isSettled && !Object.hasOwn(devices ?? {}, name);
  });
  const given = [...keys, ...others.map(([name]) => `device ${name}`)].join(', ');
  return given === ''
    ? []
    : [
        `Its original profiles set ${given}; this cluster's profiles apply now. Pass --no-profiles to keep the original settings`,
      ];
}

interface Fitting {
  readonly flags: AdaptInstanceFlags;
  readonly here: ExistingClusterObjects;
  /** The devices of the instance's profiles in this cluster. */
  readonly usual: ReadonlyMap<string, InstanceDevice>;
  readonly notes: string[];
}

/**
 * A NIC from a profile keeps its network if this cluster has it. Otherwise it gets the network of the NIC with the same name
 * in this cluster's profiles.
 */
function fitNic(
  name: string,
  nic: InstanceDevice,
  isOwn: boolean,
  { flags, here, usual, notes }: Fitting,
): InstanceDevice {
  const was = nic.nic?.network ?? '';
  const standIn = isOwn || here.networks?.includes(was) === true ? undefined : usual.get(name)?.nic?.network;
  const network = flags.network ?? standIn ?? was;
  requireHere(
    'network',
    network,
    here.networks,
    `choose one with --network for all its NICs, or --device ${name},network=NAME for this one`,
  );
  if (network !== was && flags.network === undefined)
    notes.push(`NIC ${name} was on ${was}, and is now on ${network}`);
  return { ...nic, nic: { ...nic.nic, network } };
}

function fitDisk(
  name: string,
  device: InstanceDevice,
  { flags, here, usual, notes }: Fitting,
): InstanceDevice {
  const { disk } = device;
  if (disk?.volume !== undefined)
    requireHere(
      'volume',
      disk.volume,
      here.volumes,
      `import it with "muster volume import", or omit it with --device ${name},type=none`,
    );
  if (disk?.pool === undefined) return device;
  const isNamed = disk.pool !== placeholderPoolName;
  const isHere = isNamed && here.pools?.includes(disk.pool) !== false;
  const standIn = isHere ? undefined : usual.values().find((one) => one.disk?.path === '/')?.disk?.pool;
  const pool = flags.storage ?? standIn ?? disk.pool;
  requireHere('storage pool', pool, here.pools, 'choose another with --storage');
  if (isNamed && pool !== disk.pool && flags.storage === undefined)
    notes.push(`Its root disk was in pool ${disk.pool}, and is now in ${pool}`);
  return { ...device, disk: { ...disk, pool } };
}

function requireHere(what: string, name: string, known: readonly string[] | undefined, wayOn: string): void {
  if (known?.includes(name) !== false) return;
  throw new UsageError(
    printableText(
      `${what} "${name}" does not exist here; available: ${known.join(', ') || 'none'}; ${wayOn}`,
    ),
  );
}
