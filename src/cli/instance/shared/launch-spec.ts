import type { InstanceDevice, InstancePlacement, InstanceSpec } from '../../../api/generated/instance.ts';
import { translateDevice } from '../../../lxd/translate-device.ts';
import { readKeyValues } from '../../../lxd/arguments/key-values.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { systemClock } from '../../../base/clock.ts';
import { parseTimeSpanMs } from '../../shared/parse-time-span.ts';
import { UsageError } from '../../../base/usage-error.ts';
import {
  publishFlagSyntax,
  readMount,
  parsePublishFlag,
  toName,
  volumeFlagSyntax,
  type NamedDevice,
} from './docker-flags.ts';
import { configPatchFor } from '../../../lxd/instance-settings.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';

/** The options of `lxc launch`, apart from image and name. */
export interface LaunchOptions {
  readonly config: readonly string[];
  readonly device: readonly string[];
  readonly profile: readonly string[];
  /** Whether the instance gets any profiles. False with `--no-profiles`. */
  readonly profiles: boolean;
  readonly network?: string;
  readonly storage?: string;
  readonly placementGroup?: string;
  readonly target?: string;
  readonly empty?: boolean;
  readonly vm?: boolean;
  readonly ephemeral?: boolean;
  readonly expiresIn?: string;
  /** Whether the instance is started after its creation. False with `--no-start`. */
  readonly start?: boolean;
  /** This and the following options are those of `docker run`. */
  readonly env?: readonly string[];
  readonly publish?: readonly string[];
  readonly volume?: readonly string[];
  /** The arguments after `--`. */
  readonly args?: readonly string[];
  readonly rebuildOnImageUpdate?: boolean;
}

/** Adds the profiles and the type from standard input, unless flags name them. */
export function withStdinOptions(flags: LaunchOptions, { profiles, type }: InstanceSpec): LaunchOptions {
  const namesProfiles = profiles !== undefined && namedProfiles(flags) === undefined;
  return {
    ...flags,
    ...(namesProfiles && { profile: profiles, profiles: profiles.length > 0 }),
    ...(type === 'virtual-machine' && { vm: true }),
  };
}

/** The flags override `input`. `findDevice` returns the profiles' devices, so that a changed one keeps its other settings. */
export function buildLaunchSpec(
  image: string | undefined,
  requests: LaunchOptions,
  findDevice: (name: string) => InstanceDevice | undefined,
  input: InstanceSpec = {},
): InstanceSpec {
  const profiles = namedProfiles(requests);
  const devices = [
    ...Object.entries(input.devices ?? {}),
    ...readDevices(requests, (name) => input.devices?.[name] ?? findDevice(name)),
    ...readDockerDevices(requests),
  ];
  return {
    ...patchSpec(patchSpec(input, readSettings(requests)), readPlacement(requests)),
    image,
    ...(requests.vm === true ? { type: 'virtual-machine' } : {}),
    ...(requests.ephemeral === true && { ephemeral: true }),
    ...(requests.expiresIn !== undefined && { expiresAt: findExpiry(requests.expiresIn) }),
    ...(requests.start === false ? { running: false } : {}),
    ...(profiles === undefined ? {} : { profiles: [...profiles] }),
    ...(devices.length === 0 ? {} : { devices: Object.fromEntries(devices) }),
  };
}

function findExpiry(duration: string): string {
  const ms = parseTimeSpanMs(duration) ?? 0;
  if (ms === 0)
    throw new UsageError(
      `--expires-in: "${duration}" is not a number from 1 to 99999 with one unit, such as 90s, 30m, 8h or 7d`,
    );
  // A timestamp has whole seconds, and must not be earlier than asked.
  return formatTimestamp(systemClock.now() + ms + 999);
}

function readSettings({ config, env = [], args = [], rebuildOnImageUpdate }: LaunchOptions): InstanceSpec {
  const variables = env.flatMap((one) => [...readKeyValues([one])]);
  const spec: InstanceSpec = configPatchFor(
    new Map([
      ...readKeyValues(config),
      ...variables.map(([name, value]) => [`environment.${name}`, value] as const),
    ]),
  );
  return {
    ...spec,
    ...(args.length > 0 && { application: { ...spec.application, args: [...args] } }),
    ...(rebuildOnImageUpdate === true && { rebuildOnImageUpdate }),
  };
}

function readDockerDevices({ publish = [], volume = [] }: LaunchOptions): readonly NamedDevice[] {
  const refuse = (flag: string, text: string, form: string): never => {
    throw new UsageError(`${flag} "${text}": write ${form}`);
  };
  const mounts = volume.map((text) => readMount(text) ?? refuse('--volume', text, volumeFlagSyntax));
  const words = new Set(volume.flatMap((text) => /^[^/:]+/.exec(text) ?? []));
  for (const [name, same] of Map.groupBy(words, toName))
    if (same.length > 1)
      throw new UsageError(
        `--volume: ${same.join(' and ')} would all be the same volume, ${name}; rename one`,
      );
  return [
    ...publish.map((text) => parsePublishFlag(text) ?? refuse('--publish', text, publishFlagSyntax)),
    ...mounts,
  ];
}

/** Returns undefined for the default profiles. */
export function namedProfiles({ profile, profiles }: LaunchOptions): readonly string[] | undefined {
  if (!profiles && profile.length > 0)
    throw new UsageError('--profile and --no-profiles cannot be used together');
  if (!profiles) return [];
  return profile.length === 0 ? undefined : profile;
}

function readPlacement({ target, placementGroup }: LaunchOptions): Pick<InstanceSpec, 'placement'> {
  const where = target === undefined ? undefined : readTarget(target);
  const placement = placementGroup === undefined ? where : { ...where, placementGroup };
  return placement === undefined ? {} : { placement };
}

export function readTarget(target: string): InstancePlacement {
  return target.startsWith('@') ? { clusterGroup: target.slice(1) } : { member: target };
}

export function readDevices(
  { device, network, storage }: Pick<LaunchOptions, 'device' | 'network' | 'storage'>,
  findDevice: (name: string) => InstanceDevice | undefined,
): readonly (readonly [string, InstanceDevice])[] {
  const asked = [
    ...(network === undefined ? [] : [`eth0,type=nic,network=${network}`]),
    ...(storage === undefined ? [] : [`root,type=disk,path=/,pool=${storage}`]),
    ...device,
  ];
  // Several flags may configure one device, as --storage and --device root,size=... do.
  const fields = new Map<string, Readonly<Record<string, string>>>();
  for (const text of asked) {
    const [name = '', ...words] = text.split(',');
    if (name === '' || name.includes('=') || words.length === 0) {
      throw new UsageError(`--device "${text}": write a name and its settings, such as root,pool=fast`);
    }
    fields.set(name, { ...fields.get(name), ...Object.fromEntries(readKeyValues(words)) });
  }
  return [...fields].map(([name, given]) => [name, readDevice(name, given, findDevice(name))] as const);
}

function readDevice(
  name: string,
  fields: Readonly<Record<string, string>>,
  before: InstanceDevice | undefined,
): InstanceDevice {
  if (fields['type'] === undefined && before === undefined) {
    throw new UsageError(
      `--device ${name}: the profiles have no such device; to add a new one, include type=`,
    );
  }
  const base = fields['type'] === undefined ? before : undefined;
  const given = translateDevice(
    { ...(base === undefined ? {} : { type: base.type }), ...fields },
    `--device ${name}`,
  );
  const merged = { ...base, ...given } as InstanceDevice; // the API validates the device
  if (base?.disk !== undefined) merged.disk = { ...base.disk, ...merged.disk };
  if (base?.nic !== undefined) merged.nic = { ...base.nic, ...merged.nic };
  return merged;
}
