import type { InstanceDevice } from '../api/generated/instance.ts';
import { translateDevice } from './translate-device.ts';
import { findClosestWord } from '../base/suggest-valid-values.ts';
import { UsageError } from '../base/usage-error.ts';
import { withKeyErrorPath, KeyError } from './key-error.ts';
import { flag } from './key-tables.ts';
import type { LxdDevices, Translation, LxdConfigMap } from './lxd-objects.ts';
import { mapName } from './map-name.ts';

/** Maps the names that an instance or profile refers to. Returns undefined if there is no such object here. */
export interface NameMapper {
  nameOf(kind: 'acl' | 'pool' | 'profile', name: string): string;
  volumeOf(pool: string, name: string): string | undefined;
  networkOf(nic: LxdConfigMap): string | undefined;
  /** Whether LXD still manages the bridge. NICs on it have no ACLs, routes or NAT from Muster. */
  isBorrowed?(network: string): boolean;
}

/** Keeps each object's name, as far as Muster allows it. */
export const defaultNameMapper: NameMapper = {
  nameOf: (kind, name) => mapName(kind, name),
  volumeOf: (_pool, name) => mapName('volume', name),
  networkOf({ network, nictype, parent, vlan }) {
    const words =
      network ?? (nictype === 'bridged' ? parent : [nictype, parent, vlan].filter(Boolean).join('-'));
    return words === undefined || words === '' ? undefined : mapName('network', words);
  },
};

const needless = /^(size\.state=.*|gputype=physical|security\.(mac|ipv4|ipv6)_filtering=.*|[^=]*=)$/s;
const ownDrives = ['agent:config', 'cloud-init:config'];
const filters = ['security.ipv4_filtering', 'security.ipv6_filtering'];
const notOnBorrowed = [...filters, 'security.acls', 'ipv4.routes', 'ipv6.routes'];

/** Whether the disk is one that LXD generates for a VM. Muster attaches its own. */
export function isLxdGeneratedDrive({ source = '' }: LxdConfigMap): boolean {
  return ownDrives.includes(source);
}

/** Translates a whole device, or throws a `KeyError` for the first key that would be lost. */
export function readDevice(device: LxdConfigMap, naming: NameMapper, where: string): InstanceDevice {
  const said = withoutNeedless(device);
  const { type = '', network, nictype, parent } = said;
  if (type === '') {
    const typo = Object.keys(said).find(
      (key) => key !== 'type' && findClosestWord(key, ['type']) !== undefined,
    );
    if (typo === undefined) throw new KeyError([], `${where}: type is missing`);
    throw new KeyError([typo], `${where}: unknown key "${typo}"; did you mean "type"?`);
  }
  withKeyErrorPath(['type'], () => translateDevice({ type }, where));
  if (type === 'nic' && network !== undefined && (nictype ?? parent) !== undefined)
    throw new KeyError(['network'], `${where}: network cannot be combined with nictype or parent`);
  const ours = inOurWords(said, naming);
  for (const [key, value] of Object.entries(ours ?? said))
    withKeyErrorPath([key], () => translateDevice({ type, [key]: value }, where));
  if (ours !== undefined) return translateDevice(ours, where) as InstanceDevice; // the API validates the device
  if (type === 'nic') throw new KeyError([], `${where}: a NIC needs a network, or a nictype and a parent`);
  throw new KeyError(
    ['source'],
    `${where}: a disk needs a pool, or a source that is a path on the host or a custom volume`,
  );
}

/** Describes the keys that `readDevice` leaves out although Muster may behave otherwise. */
export function describeOmittedKeys(device: LxdConfigMap): readonly string[] {
  return Object.entries(device).flatMap(([key, value]) => {
    if (key === 'size.state' && value !== '') return [`${key} has no effect in Muster, and is left out`];
    if (!key.endsWith('_filtering') || flag().read(value) !== false) return [];
    return [
      `${key}=${value} is left out: NICs are filtered unless their Network lists the instance in unfilteredInstances`,
    ];
  });
}

function withoutNeedless(device: LxdConfigMap): LxdConfigMap {
  return Object.fromEntries(
    Object.entries(device).filter(([key, value]) => !needless.test(`${key}=${value}`)),
  );
}

export function translateDevices(
  devices: LxdDevices,
  naming: NameMapper,
): Translation<Record<string, InstanceDevice>> {
  const nics = Object.values(devices).filter(({ type }) => type === 'nic');
  const isBorrowed = (nic: LxdConfigMap): boolean =>
    naming.isBorrowed?.(naming.networkOf(nic) ?? '') === true;
  const translated = Object.entries(devices)
    .filter(([, device]) => !isLxdGeneratedDrive(device))
    .map(([name, device]) => {
      const lacking = device['type'] === 'proxy' && nics.some(isBorrowed) ? ['nat'] : [];
      const keys = device['type'] === 'nic' && isBorrowed(device) ? notOnBorrowed : lacking;
      return [name, translateOne(device, naming, keys)] as const;
    });
  return {
    // An untranslatable device becomes type "none", so that a profile's device of the same name does not take its place.
    spec: Object.fromEntries(translated.map(([name, one]) => [name, one?.spec ?? { type: 'none' }])),
    left: translated.flatMap(
      ([name, one]) => one?.left.map((key) => `device ${name}: ${key}`) ?? `device ${name}`,
    ),
  };
}

function translateOne(
  device: LxdConfigMap,
  naming: NameMapper,
  lacking: readonly string[],
): Translation<InstanceDevice> | undefined {
  const { type = '', ...fields } = inOurWords(withoutNeedless(device), naming) ?? {};
  if (!isServed({ type })) return undefined;
  const { true: taken = [], false: left = [] } = Object.groupBy(Object.entries(fields), ([key, value]) =>
    String(!lacking.includes(key) && isServed({ type, [key]: value })),
  );
  const spec = translateDevice({ type, ...Object.fromEntries(taken) }, '') as InstanceDevice; // the API validates the device
  const unfiltered = filters.filter((key) => lacking.includes(key) && device[key] === 'true');
  return {
    spec,
    left: [...left.map(([key]) => key), ...unfiltered].map((key) =>
      lacking.includes(key)
        ? `${key} (not on the old bridge; it can be set after "muster adopt network")`
        : key,
    ),
  };
}

function isServed(device: LxdConfigMap): boolean {
  try {
    translateDevice(device, '');
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

/** Maps the names in a device to Muster's. Returns undefined if the device cannot work at all. */
function inOurWords(device: LxdConfigMap, naming: NameMapper): LxdConfigMap | undefined {
  switch (device['type'] ?? '') {
    case 'disk':
      return diskInOurWords(device, naming);
    case 'nic': {
      const { nictype: _nictype, parent: _parent, vlan, hwaddr, ...rest } = device;
      const network = naming.networkOf(device);
      // The VLAN of a NIC on a parent is part of its Network.
      const isOwnVlan = vlan !== undefined && device['nictype'] === undefined;
      const own = { ...(hwaddr && { hwaddr: hwaddr.toLowerCase() }), ...(isOwnVlan && { vlan }) };
      const acls = device['security.acls']?.split(',').map((name) => naming.nameOf('acl', name.trim()));
      if (network === undefined) return undefined;
      return { ...rest, ...own, ...(acls && { 'security.acls': acls.join(',') }), network };
    }
    case 'proxy':
      return ['container', 'guest'].includes(device['bind'] ?? '') ? { ...device, bind: 'instance' } : device;
    case 'unix-block':
    case 'unix-char':
      return { source: device['path'] ?? '', ...device };
    case 'gpu':
      return device['gputype'] === undefined ? device : undefined;
    default:
      return device;
  }
}

function diskInOurWords(
  { pool, source, ...rest }: LxdConfigMap,
  naming: NameMapper,
): LxdConfigMap | undefined {
  if (pool === undefined)
    return /^(\/|tmpfs:$)/.test(source ?? '') ? { ...rest, source: source ?? '' } : undefined;
  if (source === undefined) return { ...rest, pool: naming.nameOf('pool', pool) };
  // A source that still contains a slash names a directory within a volume, or a snapshot.
  const name = source.replace(/^custom\//, '');
  const volume = name.includes('/') ? undefined : naming.volumeOf(pool, name);
  return volume === undefined ? undefined : { ...rest, volume };
}
