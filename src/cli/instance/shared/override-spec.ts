import type { InstanceDevice, InstanceSpec } from '../../../api/generated/instance.ts';
import type { Profile } from '../../../api/generated/profile.ts';
import { networks, profiles } from '../../../api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { readKeyValues } from '../../../lxd/arguments/key-values.ts';
import { configPatchFor } from '../../../lxd/instance-settings.ts';
import { readDevices } from './launch-spec.ts';
import { listIfAllowed, requireExisting } from './require-existing.ts';

/** What `copy` and `import` change in the spec of the original. */
export interface OverrideFlags {
  readonly config: readonly string[];
  readonly device: readonly string[];
  readonly profile: readonly string[];
  readonly network?: string | undefined;
  /** The pool of the root disk, which the caller applies itself. */
  readonly storage?: string | undefined;
}

export function hasOverrides({ config, device, profile, network }: OverrideFlags): boolean {
  return [...config, ...device, ...profile].length > 0 || network !== undefined;
}

/** As `overrideSpec`, after checking that the named profiles and network exist. */
export async function applyOverrides(
  connection: ClusterConnection,
  spec: InstanceSpec,
  flags: OverrideFlags,
): Promise<InstanceSpec> {
  if (!hasOverrides(flags)) return spec;
  await requireExisting(connection, connection.namespace, [
    ['profile', profiles, flags.profile],
    ['network', networks, flags.network === undefined ? [] : [flags.network]],
  ]);
  const known = await listIfAllowed(connection, profiles, connection.namespace);
  return overrideSpec(spec, flags, (name) => known?.find(({ metadata }) => metadata.name === name));
}

/** `--profile` replaces the profiles, `--network` applies to all NICs, `--device` comes last. An empty `--config` value removes the key. */
export function overrideSpec(
  original: InstanceSpec,
  { config, device, profile, network, storage }: OverrideFlags,
  getProfile: (name: string) => Profile | undefined,
): InstanceSpec {
  const values = [...readKeyValues(config)].map(([key, value]) => [key, value || undefined] as const);
  const spec = patchSpec(original, configPatchFor(new Map(values)));
  if (profile.length > 0) spec.profiles = [...profile];
  const inherited = expandWithExistingProfiles({ spec }, getProfile).devices;
  const nics = new Map(network === undefined ? [] : connectTo(network, inherited));
  const changed = readDevices({ device }, (name) => nics.get(name) ?? inherited.get(name));
  for (const [name, { disk }] of changed) {
    const namesPool = device.some((text) => text.startsWith(`${name},`) && text.includes(',pool='));
    if (storage !== undefined && namesPool && disk?.path === '/' && disk.pool !== storage)
      throw new UsageError(`--storage and --device ${name} name different pools for the root disk`);
  }
  if (nics.size + changed.length > 0)
    spec.devices = { ...spec.devices, ...Object.fromEntries([...nics, ...changed]) };
  return spec;
}

/** An address that was reserved on another network is dropped. */
function connectTo(
  network: string,
  devices: ReadonlyMap<string, InstanceDevice>,
): readonly (readonly [string, InstanceDevice])[] {
  const nics = [...devices].filter(([, { nic }]) => nic !== undefined);
  if (nics.length === 0) return [['eth0', { type: 'nic', nic: { network } }]];
  return nics
    .filter(([, { nic }]) => nic?.network !== network)
    .map(([name, device]) => {
      const { ipv4Address: _ipv4, ipv6Address: _ipv6, ...nic } = { ...device.nic, network };
      return [name, { ...device, nic }];
    });
}
