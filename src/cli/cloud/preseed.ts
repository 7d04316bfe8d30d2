import { findNameProblem } from '../../api/cluster/member-name.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import { parseDocument } from '../../documents/parse-yaml.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseDiskFilter, type DiskFilter } from './disk-filter.ts';
import { localDrivers, type CephSetup, type DiskSetup, type LocalDriver, type OvnSetup } from './setup.ts';
import { parseRange } from '../../base/net/address-ranges.ts';

/** MicroCloud's preseed, which is the same file on all hosts. */
export interface CloudPreseed {
  readonly initiator: string | undefined;
  readonly initiatorAddress: string | undefined;
  readonly lookupSubnet: string | undefined;
  readonly lookupTimeout: number;
  readonly sessionTimeout: number;
  readonly passphrase: string | undefined;
  readonly systems: readonly PreseedSystem[];
  readonly localDriver: LocalDriver | undefined;
  readonly filters: Readonly<Record<'ceph' | 'local', readonly PreseedFilter[]>>;
  readonly ceph: Omit<CephSetup, 'disks'>;
  /** The OVN settings. Undefined if the preseed has no `ovn` section. */
  readonly ovn: Omit<OvnSetup, 'parents'> | undefined;
}

export interface PreseedSystem {
  readonly name: string;
  readonly address: string | undefined;
  readonly uplink: string | undefined;
  readonly tunnelAddress: string | undefined;
  readonly disks: Readonly<Record<'ceph' | 'local', readonly DiskSetup[]>>;
}

export interface PreseedFilter {
  readonly text: string;
  readonly matches: DiskFilter;
  readonly min: number;
  readonly max: number;
  readonly wipe: boolean;
}

/** The minimum length protects against an attacker who has recorded a session, and can guess passphrases offline. */
const shortestPassphrase = 16;

export function parseCloudPreseed(text: string, name = 'preseed'): CloudPreseed {
  const file = new MapFieldReader(parseDocument(text, name));
  const storage = file.map('storage');
  const ceph = file.map('ceph');
  const ovn = file.map('ovn');
  const config = ceph.textMap('config');
  const nameservers = ovn.text('dns_servers')?.split(/[\s,]+/);
  const uplink = {
    ipv4Gateway: ovn.text('ipv4_gateway'),
    ipv4Range: ovn.text('ipv4_range'),
    ipv6Gateway: ovn.text('ipv6_gateway'),
  };
  const preseed: CloudPreseed = {
    initiator: file.text('initiator'),
    initiatorAddress: file.text('initiator_address'),
    lookupSubnet: file.text('lookup_subnet'),
    lookupTimeout: readNumber(file, 'lookup_timeout') ?? 60,
    sessionTimeout: readNumber(file, 'session_timeout') ?? 3_600,
    passphrase: file.text('session_passphrase'),
    systems: file.list('systems').map(readSystem),
    localDriver: readDriver(storage.text('local_driver')),
    filters: { local: storage.list('local').map(readFilter), ceph: storage.list('ceph').map(readFilter) },
    ceph: {
      fileSystem: ceph.flag('cephfs'),
      publicNetwork: ceph.text('public_network'),
      clusterNetwork: ceph.text('internal_network'),
      config: Object.keys(config).length === 0 ? undefined : config,
    },
    ovn: file.has('ovn') ? { ...uplink, nameservers } : undefined,
  };
  for (const fields of [file, storage, ceph, ovn]) fields.finish();
  const problem = findProblem(preseed);
  if (problem !== undefined) throw new UsageError(`preseed: ${problem}`);
  return preseed;
}

function findProblem({
  systems,
  initiator,
  initiatorAddress,
  passphrase,
  lookupSubnet,
  ovn,
}: CloudPreseed): string | undefined {
  const names = systems.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (names.length === 0) return 'systems is missing: list the hosts, each with its name';
  if (twice !== undefined) return `systems names ${twice} twice`;
  if (initiator !== undefined && initiatorAddress !== undefined)
    return 'give initiator or initiator_address, not both';
  if (lookupSubnet !== undefined && (!lookupSubnet.includes('/') || parseRange(lookupSubnet) === undefined))
    return `lookup_subnet "${lookupSubnet}" is not a subnet such as 10.0.0.0/24`;
  if (passphrase !== undefined && passphrase.length < shortestPassphrase)
    return `session_passphrase lets a host join, so it must have at least ${shortestPassphrase} characters`;
  if (
    (ovn?.ipv4Gateway ?? ovn?.ipv6Gateway) !== undefined &&
    systems.every(({ uplink }) => uplink === undefined)
  )
    return 'ovn has a gateway, but no system has an ovn_uplink_interface';
  return names.map(findNameProblem).find((problem) => problem !== undefined);
}

function readSystem(system: MapFieldReader): PreseedSystem {
  const name = system.requireText('name');
  const storage = system.map('storage');
  const readDisk = (disk: MapFieldReader): DiskSetup => {
    const desired = { member: name, path: disk.requireText('path'), wipe: readWipe(disk) };
    disk.finish();
    return desired;
  };
  const read = {
    name,
    address: system.text('address'),
    uplink: system.text('ovn_uplink_interface'),
    tunnelAddress: system.text('ovn_underlay_ip'),
    disks: {
      local: storage.has('local') ? [readDisk(storage.map('local'))] : [],
      ceph: storage.list('ceph').map(readDisk),
    },
  };
  for (const fields of [system, storage]) fields.finish();
  return read;
}

function readFilter(filter: MapFieldReader): PreseedFilter {
  const text = filter.requireText('find');
  const min = readNumber(filter, 'find_min') ?? 1;
  const max = readNumber(filter, 'find_max') ?? Infinity;
  const wipe = readWipe(filter);
  filter.finish();
  if (max < min) throw new UsageError(`preseed: find_max of "${text}" is less than its find_min`);
  return { text, matches: parseDiskFilter(text), min, max, wipe };
}

function readWipe(disk: MapFieldReader): boolean {
  if (disk.flag('encrypt') === true)
    throw disk.problem(
      'encrypt',
      'is not supported: Muster does not encrypt disks; name a device that cryptsetup has opened',
    );
  return disk.flag('wipe') ?? false;
}

function readNumber(fields: MapFieldReader, name: string): number | undefined {
  const text = fields.text(name);
  if (text === undefined) return undefined;
  if (/^\d{1,5}$/.test(text)) return Number(text);
  throw fields.problem(name, `must be an integer, not "${text}"`);
}

function readDriver(text: string | undefined): LocalDriver | undefined {
  const driver = localDrivers.find((one) => one === text);
  if (driver !== undefined || text === undefined) return driver;
  throw new UsageError(
    `preseed: storage.local_driver must be one of ${localDrivers.join(', ')}, not "${text}"`,
  );
}
