import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { toObjectName } from '../../api/formats/lxd-name.ts';
import type { Instance, InstanceDeviceNic } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { networks, profiles, storageVolumes } from '../../api/generated/resources.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { valueAt } from '../../base/json-object.ts';
import type { TranslationContext } from '../../lxd/forms/lxd-form.ts';
import { flag } from '../../lxd/key-tables.ts';
import type { LxdDevices, LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { writeConfig } from '../../lxd/views/config-view.ts';
import { toLxdDevices, writeDevices } from '../../lxd/views/device-view.ts';
import {
  configRulesFor,
  deviceViewOptionsFor,
  type ConfigAndDevices,
  type ReferencedObjects,
  type ViewContext,
  type WritableInstance,
} from '../../lxd/views/instance-view.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { findObject, listIfAllowed } from '../objects.ts';
import { LxdError } from '../reply.ts';
import { readTranslationContext } from './read-related-objects.ts';
import { createObject } from '../resources/writes.ts';
import { ignoreReasons } from '../../api/api-error.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { autoGrantsHostAccess } from './grants.ts';

/** Read-only fields that clients send back after a GET. */
export const readOnlyFields = [
  ...['name', 'project', 'used_by', 'type', 'location', 'status', 'status_code', 'stateful'],
  ...['created_at', 'last_used_at', 'expanded_config', 'expanded_devices', 'state', 'snapshots', 'backups'],
];

/** Reads settings and devices from a body. A PATCH merges them into `shown`, and removes a device that it sends empty. */
export function readConfigAndDevices(body: Body, shown?: ConfigAndDevices): ConfigAndDevices {
  const devices = Object.entries({ ...shown?.devices, ...body.devices('devices') });
  return {
    description: body.text('description') ?? ('description' in body.json ? '' : (shown?.description ?? '')),
    config: { ...shown?.config, ...body.values('config') },
    devices: Object.fromEntries(
      devices
        .filter(([, device]) => shown === undefined || Object.keys(device).length > 0)
        .map(([name, device]) => [name, readDevice(device)]),
    ),
  };
}

/** As in LXD, an empty value is the same as no key. */
function readDevice(device: LxdConfigMap): LxdConfigMap {
  const read = (key: string, value: string): string => {
    if (key === 'security.acls') return value.replaceAll(/[^\s,]+/g, (name) => toObjectName(name));
    if (key === 'source' && device['pool']) return toObjectName(value, 'volume');
    return key === 'pool' ? toObjectName(value) : value;
  };
  return Object.fromEntries(
    Object.entries(device).flatMap(([key, value]) => (value === '' ? [] : [[key, read(key, value)]])),
  );
}

export function readProfiles(body: Body): readonly string[] | undefined {
  return body.texts('profiles')?.map((name) => toObjectName(name));
}

export async function writeConfigAndDevices<T extends Instance | Profile>(
  call: Call,
  object: T,
  { description, config, devices }: ConfigAndDevices,
  around: ViewContext,
): Promise<T> {
  const described = { ...object, spec: { ...object.spec, description: description || undefined } };
  const configured = writeConfig(configRulesFor(object, around), described, config);
  const options = deviceViewOptionsFor(object, around);
  if (isDeepStrictEqual(toLxdDevices(object, options), devices)) return configured;
  await providePointToPoint(call, devices);
  const site = await readTranslationContext(call);
  const resolve = await readDeviceResolver(call, object, devices, site);
  const written = writeDevices(configured, devices, options, site, resolve);
  for (const [name, { nic }] of Object.entries(written.spec.devices ?? {}))
    if (nic && !isDeepStrictEqual(nic, object.spec.devices?.[name]?.nic)) await checkAddresses(call, nic);
  return written;
}

/** Muster's own API accepts such an address, because the same commit may change the subnet. */
async function checkAddresses(call: Call, nic: InstanceDeviceNic): Promise<void> {
  const { status } = (await findObject(call, networks, nic.network).catch(ignoreReasons('Forbidden'))) ?? {};
  for (const field of ['ipv4Address', 'ipv6Address'] as const) {
    const address = nic[field];
    const subnet = status?.[field];
    if (
      address !== undefined &&
      subnet !== undefined &&
      isIP(address) !== 0 &&
      !containsSubnet(subnet, address)
    )
      throw new LxdError(
        400,
        `Device IP address "${address}" not within network "${nic.network}" subnet ${subnet}`,
      );
  }
}

/** Creates the Network that Muster needs for a p2p NIC, as LXD's names none. It serves the projects with automatic grants. */
async function providePointToPoint(call: Call, devices: ConfigAndDevices['devices']): Promise<void> {
  if (
    !Object.values(devices).some(({ nictype }) => nictype === 'p2p') ||
    !autoGrantsHostAccess(call, call.namespace)
  )
    return;
  if (call.server.listNetworks().some(({ spec }) => spec.type === 'p2p')) return;
  const granting = [...call.server.listGrantingNamespaces()];
  const spec = { type: 'p2p', namespaces: granting.includes('*') ? undefined : granting } as const;
  await createObject(call, networks, { name: 'p2p' }, { spec }).catch(ignoreReasons('AlreadyExists'));
}

/** `shown` is absent for a new instance. Fields that equal it are not written, so they stay unset. */
export async function writeInstance(
  call: Call,
  instance: Instance,
  wanted: Omit<WritableInstance, 'architecture'>,
  {
    around,
    shown,
  }: { readonly around: ReferencedObjects; readonly shown: Pick<WritableInstance, 'profiles'> },
): Promise<Instance> {
  const hasNewProfiles = !isDeepStrictEqual(wanted.profiles, shown.profiles);
  for (const name of hasNewProfiles ? wanted.profiles : []) {
    if (
      !around.profiles.has(keyInNamespaceOf(instance, name)) &&
      (await findObject(call, profiles, name)) === undefined
    )
      throw new LxdError(400, `Requested profile "${name}" doesn't exist`);
  }
  const { spec, ...rest } = await writeConfigAndDevices(call, instance, wanted, around);
  const ephemeral =
    wanted.ephemeral === (spec.ephemeral ?? false) ? spec.ephemeral : wanted.ephemeral || undefined;
  return { ...rest, spec: { ...spec, ephemeral, ...(hasNewProfiles && { profiles: [...wanted.profiles] }) } };
}

/** Rejects `volatile.*` keys that set a MAC address, or that a restricted project forbids. Other such keys are dropped. */
export function refuseVolatile(
  call: Call,
  given: ConfigAndDevices['config'],
  shown: ConfigAndDevices['config'],
): void {
  // Skip the check for lxc's request after a refresh, which repeats the source's keys. Only that request has this key.
  if ('volatile.idmap.next' in given) return;
  const changed = Object.keys(given).filter((one) => ![shown[one], ''].includes(given[one]));
  const key = changed.find((one) => /^volatile\..*\.hwaddr$/.test(one));
  // After a refresh, Incus repeats the source's MAC addresses together with its UUID.
  if (key !== undefined && 'volatile.uuid' in shown && changed.includes('volatile.uuid')) return;
  if (key !== undefined)
    throw new LxdError(400, `The key "${key}" cannot be set in Muster; set hwaddr on the NIC`);
  const allowed = call.server.findRestriction(call.namespace);
  if (allowed !== undefined && allowed.lowLevel !== true && changed.includes('volatile.uuid'))
    throw new LxdError(403, 'The key "volatile.uuid" cannot be set in a restricted project');
}

/** Returns a function that checks a changed device, and replaces a disk's `source` with the name of its volume's object. */
async function readDeviceResolver(
  call: Call,
  object: Instance | Profile,
  devices: LxdDevices,
  site: TranslationContext,
): Promise<(device: LxdConfigMap) => LxdConfigMap> {
  const hasVolume = Object.values(devices).some(({ pool, source }) => pool && source);
  const volumes = (hasVolume && (await listIfAllowed(call, storageVolumes))) || [];
  const member = valueAt(object, ['status', 'member']) ?? valueAt(object, ['spec', 'placement', 'member']);
  return (device) => {
    requireStatefulDhcp(device, site);
    const named = volumes.filter(
      (one) => one.spec.pool === device['pool'] && nameInPool(one) === device['source'],
    );
    const found = named.length === 1 ? named[0] : named.find(({ status }) => status?.member === member);
    if (found === undefined && named.length > 1)
      throw new LxdError(
        400,
        'Several members have a volume of that name: attach it to an instance on one of them',
      );
    return found === undefined ? device : { ...device, source: found.metadata.name };
  };
}

/** Rejects an `ipv6.address` without stateful DHCP, because the guest would not get it. Muster's own API allows that. */
function requireStatefulDhcp(device: LxdConfigMap, site: TranslationContext): void {
  const name = device['network'] ?? device['parent'] ?? '';
  const { type, ipv6 } = site.networks?.get(name) ?? {};
  const isFiltered = flag().read(device['security.ipv6_filtering'] ?? '') === true;
  if (device['ipv6.address'] && !isFiltered && type === 'bridge' && ipv6?.dhcpStateful !== true)
    throw new LxdError(400, `A NIC's ipv6.address needs ipv6.dhcp.stateful=true on network "${name}"`);
}
