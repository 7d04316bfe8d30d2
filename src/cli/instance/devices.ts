import { expandInstance } from '../../api/instance/expand-instance.ts';
import type { ProfileDevice } from '../../api/generated/profile.ts';
import { profiles } from '../../api/generated/resources.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { formatYaml } from '../shared/yaml.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { buildDevicePatch, translateUnset } from '../../lxd/translate-device.ts';
import { openInstanceOrProfile, type InstanceOrProfile } from './shared/configured.ts';
import { getInstance } from './shared/instance-access.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { UsageError } from '../../base/usage-error.ts';
import { printNote, listReferenceableObjects } from '../shared/forms/read-input.ts';
import { translateAndCheckDevice } from '../../lxd/forms/instance-forms.ts';

/** Prints only the object's own devices, not those of an instance's profiles. */
export function printDevices({ spec }: InstanceOrProfile): void {
  process.stdout.write(formatYaml(spec.devices ?? {}));
}

/** Takes the arguments of `lxc config device add`. */
export async function addDevice(
  { name, command, spec, change, connection }: InstanceOrProfile,
  device: string,
  type: string,
  settings: readonly string[],
): Promise<void> {
  const given = { ...Object.fromEntries(readKeyValues(settings)), type };
  // A `parent` refers to a Network, which has to exist. Other references may be created later.
  const site = 'nictype' in given ? await listReferenceableObjects(connection) : {};
  const added = translateAndCheckDevice(device, given, { ...site, isInUse: true, note: printNote });
  if (spec.devices?.[device] !== undefined)
    throw new UsageError(`${name} already has a device ${device}; "${command} device remove" removes it`);
  await change({ devices: { [device]: added } });
}

export async function changeDevice(
  owner: InstanceOrProfile,
  device: string,
  settings: readonly string[],
): Promise<void> {
  const remedy = 'to change a profile\'s device for one instance, use "muster config device override"';
  const present = requireDevice(owner, device, remedy);
  await owner.change({ devices: { [device]: readChange(device, present, settings) } });
}

export async function unsetDeviceKey(owner: InstanceOrProfile, device: string, key: string): Promise<void> {
  const { type } = requireDevice(
    owner,
    device,
    'to change a profile\'s device, use "muster profile device unset"',
  );
  await owner.change({ devices: { [device]: translateUnset(type, key, device) } });
}

export async function removeDevice(owner: InstanceOrProfile, device: string): Promise<void> {
  const remedy = `to mask a profile's device, use "${owner.command} device add ${owner.name} ${device} none"`;
  requireDevice(owner, device, remedy);
  await owner.change({ devices: { [device]: null } });
}

/** An instance's device replaces the profile's device of that name entirely, so it gets a full copy with the changes. */
export async function overrideDevice(
  connection: ClusterConnection,
  name: string,
  device: string,
  settings: readonly string[],
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { items } = await clusterApi.list(profiles, { namespace }, signal);
  const expansion = expandInstance(await getInstance(connection, name), (profile) =>
    items.find(({ metadata }) => metadata.name === profile),
  );
  const inherited = expansion.kind === 'expanded' ? expansion.instance.devices.get(device) : undefined;
  if (inherited === undefined)
    throw new UsageError(`no profile gives ${name} a device ${device}; "muster config device add" adds one`);
  const copy: Record<string, unknown> = { ...inherited };
  for (const [part, fields] of Object.entries(readChange(device, inherited, settings))) {
    if (isJsonObject(fields)) copy[part] = Object.assign({}, copy[part], fields);
  }
  const instance = await openInstanceOrProfile(connection, 'instance', name);
  await instance.change({ devices: { [device]: copy } });
}

function readChange(device: string, present: ProfileDevice, settings: readonly string[]): object {
  return buildDevicePatch(present, Object.fromEntries(readKeyValues(settings)), device);
}

function requireDevice({ name, spec }: InstanceOrProfile, device: string, remedy: string): ProfileDevice {
  const found = spec.devices?.[device];
  if (found === undefined) throw new UsageError(`${name} itself has no device ${device}; ${remedy}`);
  return found;
}
