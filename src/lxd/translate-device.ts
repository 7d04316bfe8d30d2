import type { InstanceDevice } from '../api/generated/instance.ts';
import { asObject, valueAt } from '../base/json-object.ts';
import { suggestValidValues } from '../base/suggest-valid-values.ts';
import { UsageError } from '../base/usage-error.ts';
import { flag, integer, list } from './key-tables.ts';
import type { LxdConfigMap } from './lxd-objects.ts';

const ownerFields = { gid: 'gid', mode: 'mode', uid: 'uid' };
const unixFields = { ...ownerFields, path: 'path', required: 'required', source: 'source' };
const hardwareFields = { ...ownerFields, productid: 'productId', vendorid: 'vendorId' };

/** Maps LXD's device keys to fields, by device type. The API rejects unsupported types by name. */
export const deviceFieldsByType: ReadonlyMap<string, Readonly<Record<string, string>>> = new Map<
  string,
  LxdConfigMap
>([
  [
    'disk',
    {
      'boot.priority': 'bootPriority',
      'limits.read': 'readLimit',
      'limits.write': 'writeLimit',
      path: 'path',
      pool: 'pool',
      propagation: 'propagation',
      readonly: 'readOnly',
      recursive: 'recursive',
      required: 'required',
      shift: 'shifted',
      size: 'size',
      source: 'source',
      volume: 'volume',
    },
  ],
  ['gpu', { ...hardwareFields, pci: 'pci' }],
  [
    'nic',
    {
      host_name: 'hostName',
      hwaddr: 'hwaddr',
      'limits.egress': 'egressLimit',
      'limits.ingress': 'ingressLimit',
      'limits.priority': 'priority',
      'ipv4.address': 'ipv4Address',
      'ipv6.address': 'ipv6Address',
      'ipv4.routes': 'ipv4Routes',
      'ipv6.routes': 'ipv6Routes',
      mtu: 'mtu',
      name: 'name',
      network: 'network',
      'queue.tx.length': 'queueLength',
      'security.acls': 'acls',
      'security.port_isolation': 'isolated',
      vlan: 'vlan',
      'vlan.tagged': 'taggedVlans',
    },
  ],
  ['none', {}],
  ['pci', { address: 'address' }],
  [
    'proxy',
    {
      bind: 'bind',
      connect: 'connect',
      listen: 'listen',
      mode: 'mode',
      nat: 'nat',
      proxy_protocol: 'proxyProtocol',
    },
  ],
  ['tpm', { path: 'path', pathrm: 'resourceManagerPath' }],
  ['unix-block', unixFields],
  ['unix-char', { ...unixFields, dataset: 'dataset' }],
  ['usb', { ...hardwareFields, required: 'required', serial: 'serial' }],
]);
const numbers: ReadonlySet<string> = new Set([
  'bootPriority',
  'gid',
  'mtu',
  'priority',
  'queueLength',
  'uid',
  'vlan',
]);
const lists: ReadonlySet<string> = new Set(['acls', 'ipv4Routes', 'ipv6Routes']);
const flags: ReadonlySet<string> = new Set([
  'isolated',
  'nat',
  'proxyProtocol',
  'readOnly',
  'recursive',
  'required',
  'shifted',
]);

const parentHint =
  'a NIC needs a network; create one with "muster network create lan --type macvlan parent=eth0"';

export function translateDevice(device: LxdConfigMap, where: string): object {
  const entries = Object.entries(device);
  const notes = entries.filter(([key]) => isUserKey(key));
  const settings = Object.fromEntries(entries.filter(([key]) => !isUserKey(key)));
  return {
    ...translateSettings(settings, where),
    ...(notes.length > 0 && { config: Object.fromEntries(notes) }),
  };
}

/** Returns a merge patch that sets LXD's keys on an existing device. On a volume's disk, `source` names a volume. */
export function buildDevicePatch(device: InstanceDevice, given: LxdConfigMap, where: string): object {
  const { pool: _pool, source, ...rest } = given;
  const isVolume = device.disk?.volume !== undefined && source !== undefined && !/[/:]/.test(source);
  return translateDevice({ ...(isVolume ? { ...rest, volume: source } : given), type: device.type }, where);
}

/** The reverse of `translateDevice`. Fields that LXD has no key for are left out. */
export function formatDevice(
  device: InstanceDevice,
  findPool: (volume: string) => string | undefined,
): LxdConfigMap {
  const fields = asObject(valueAt(device, [partOf(device.type)]));
  const entries = Object.entries(deviceFieldsByType.get(device.type) ?? {}).flatMap(([key, field]) =>
    fields[field] === undefined ? [] : [[key, [fields[field]].flat().map(String).join(',')] as const],
  );
  const { volume, ...values } = Object.fromEntries(entries);
  const ofVolume = volume === undefined ? {} : { source: volume, pool: findPool(volume) ?? '' };
  return { ...device.config, ...values, ...ofVolume, type: device.type };
}

/** Returns `after` with the fields of `before` that LXD has no key for. */
export function keepMusterFields(before: InstanceDevice | undefined, after: InstanceDevice): InstanceDevice {
  const part = partOf(after.type);
  const known = Object.values(deviceFieldsByType.get(after.type) ?? {});
  const own = Object.entries(asObject(valueAt(before, [part]))).filter(([field]) => !known.includes(field));
  if (before?.type !== after.type || own.length === 0) return after;
  return { ...after, [part]: { ...Object.fromEntries(own), ...asObject(valueAt(after, [part])) } };
}

function isUserKey(key: string): boolean {
  return /^user\../.test(key);
}

function translateSettings(device: LxdConfigMap, where: string): object {
  const { type = '', ...fields } = nameVolume(expandMaximum(device));
  const known = requireServed(type, fields, where);
  if (type === 'none') return { type };
  const translated = Object.entries(fields).map(([field, value]) => {
    const target = known[field] ?? field;
    if (target === 'taggedVlans') return [target, readIds(value, `${where}: ${field}`)];
    if (lists.has(target)) return [target, list().read(value)];
    if (!flags.has(target) && !numbers.has(target)) return [target, value];
    const { read, expects } = flags.has(target) ? flag() : integer();
    const typed = read(value);
    if (typed === undefined) throw new UsageError(`${where}: ${field}: "${value}" is not ${expects}`);
    return [target, typed];
  });
  return { type, [partOf(type)]: Object.fromEntries(translated) as object };
}

/** Returns a merge patch of a device that unsets one of LXD's keys. */
export function translateUnset(type: string, key: string, where: string): object {
  if (key === 'type') throw new UsageError(`${where}: a device needs a type`);
  if (isUserKey(key)) return { config: { [key]: null } };
  const { type: _type, ...fields } = expandMaximum({ type, [key]: '' });
  const known = requireServed(type, fields, where);
  return {
    [partOf(type)]: Object.fromEntries(Object.keys(fields).map((field) => [known[field] ?? field, null])),
  };
}

/** LXD names a volume by its pool and a `source` that is not a path. In Muster the volume's name is enough. */
function nameVolume(device: LxdConfigMap): LxdConfigMap {
  const { pool, source, ...rest } = device;
  const isVolume = device['type'] === 'disk' && pool !== undefined && source?.includes('/') === false;
  return isVolume ? { ...rest, volume: source } : device;
}

function partOf(type: string): string {
  return type.startsWith('unix-') ? 'unixDevice' : type;
}

function requireServed(type: string, fields: LxdConfigMap, where: string): LxdConfigMap {
  const known = deviceFieldsByType.get(type);
  if (known === undefined) {
    throw new UsageError(
      `${where}: the device type "${type}" is not supported by this release; use one of ${[...deviceFieldsByType.keys()].join(', ')}`,
    );
  }
  const unknown = Object.keys(fields).find((field) => !Object.hasOwn(known, field));
  if (unknown !== undefined) {
    const hint = ['nictype', 'parent'].includes(unknown)
      ? parentHint
      : suggestValidValues(unknown, Object.keys(known));
    throw new UsageError(`${where}: the key "${unknown}" is not supported by this release; ${hint}`);
  }
  return known;
}

/** The most IDs that one device can list. Checked here, because a short range can expand to thousands. */
const maxIds = 64;

function readIds(text: string, where: string): readonly number[] {
  let count = 0;
  return text.split(',').flatMap((part) => {
    const [, first, last = first] = /^ *(\d{1,4})(?:-(\d{1,4}))? *$/.exec(part) ?? [];
    if (!(Number(first) <= Number(last)))
      throw new UsageError(`${where}: "${text}" is not a list such as 10,20-29`);
    count += Number(last) - Number(first) + 1;
    if (count > maxIds) throw new UsageError(`${where}: the list has more than ${maxIds} numbers`);
    return Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index);
  });
}

/** LXD's `limits.max` sets the limits of both directions, and overrides them. */
function expandMaximum(device: LxdConfigMap): LxdConfigMap {
  const { 'limits.max': most, ...others } = device;
  if (most === undefined) return device;
  if (device['type'] === 'nic') return { ...others, 'limits.egress': most, 'limits.ingress': most };
  return device['type'] === 'disk' ? { ...others, 'limits.read': most, 'limits.write': most } : device;
}
