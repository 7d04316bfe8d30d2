import { isIP } from 'node:net';
import type { HostProgram } from '../../api/cluster/host-resources.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import { parseRange } from '../../base/net/address-ranges.ts';
import { containsSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import { findDisk, findByName, type CloudHost, type CloudInventory } from './survey.ts';
import type { CephSetup, CloudSetup, DiskSetup, OvnSetup } from './setup.ts';
import { usesManagedCeph } from '../../api/storage/ceph.ts';
import { cloudObjectNames } from '../../api/names.ts';

/** For each program: the oldest version that Muster is tested with, and the packages that provide it. */
const needs: Readonly<Record<HostProgram, readonly [oldest: string, packages: string]>> = {
  btrfs: ['5.16', 'btrfs-progs'],
  ceph: ['16.2', 'muster-cloud'],
  cephfs: ['16.2', 'muster-cloud'],
  lvm: ['2.03', 'lvm2 and thin-provisioning-tools'],
  ovn: ['23.03', 'muster-cloud'],
  'ovn-central': ['23.03', 'muster-cloud'],
  rbd: ['16.2', 'muster-cloud'],
  zfs: ['2.2', 'zfsutils-linux'],
};
const smallestBytes = 2 * 1024 ** 3;

/** Returns one sentence for each problem. The setup is applied only if there are none. */
export function validateSetup({ local, ceph, ovn }: CloudSetup, survey: CloudInventory): readonly string[] {
  const disks = [...(local?.disks ?? []), ...(ceph?.disks ?? [])];
  const ofAll = (program: HostProgram): readonly string[] =>
    survey.hosts.flatMap((host) => findProgramProblem(host, program) ?? []);
  const problems = [
    ...disks.flatMap((disk, index) => findDiskProblem(disk, survey, disks.slice(0, index)) ?? []),
    ...(local === undefined ? [] : ofAll(local.driver)),
    ...(ceph === undefined
      ? []
      : [...ofAll('rbd'), ...(ceph.fileSystem === true ? ofAll('cephfs') : []), ...checkCeph(ceph, survey)]),
    ...(ovn === undefined ? [] : [...ofAll('ovn'), ...checkOvn(ovn, survey)]),
    ...checkNames({ local, ceph, ovn }, survey),
  ];
  return [...new Set(problems)];
}

export function findProgramProblem({ name, programs }: CloudHost, program: HostProgram): string | undefined {
  const [oldest, packages] = needs[program];
  const version = programs[program];
  if (version === undefined) return `${name} lacks ${program}: install ${packages}`;
  const isOlder = version.localeCompare(oldest, 'en', { numeric: true }) < 0;
  return isOlder ? `${name} has ${program} ${version}, but ${oldest} or later is required` : undefined;
}

export function findDiskProblem(
  { member, path, wipe }: DiskSetup,
  { hosts }: CloudInventory,
  earlier: readonly DiskSetup[],
): string | undefined {
  const host = hosts.find(({ name }) => name === member);
  if (host === undefined) return `${member} is not an online member`;
  const disk = findDisk(host, path);
  if (disk === undefined) return `${member} has no disk ${path}; "muster cloud disk list" lists its disks`;
  const what = `${path} of ${member}`;
  if (disk.inUse !== undefined) return `${what} is not available: ${disk.inUse}`;
  const isSameGround = ({ member: other, path: otherPath }: DiskSetup): boolean => {
    const that = other === member ? findDisk(host, otherPath) : undefined;
    return (
      that !== undefined && (that === disk || that.partOf === disk.names[0] || disk.partOf === that.names[0])
    );
  };
  if (earlier.some(isSameGround)) return `${what} is listed twice, or together with one of its partitions`;
  // Only these globally unique names prove that two hosts see the same disk.
  const worldwide = disk.names.find((name) => /\/(wwn-|nvme-eui\.|dm-uuid-mpath-)/.test(name)) ?? '';
  const isShared = (other: DiskSetup): boolean =>
    hosts.some(
      (one) => one.name === other.member && findDisk(one, other.path)?.names.includes(worldwide) === true,
    );
  const twin = earlier.find(isShared);
  if (twin !== undefined) return `${what} is the same disk that ${twin.member} sees as ${twin.path}`;
  if (disk.sizeBytes < smallestBytes)
    return `${what} has ${humanizeBytes(disk.sizeBytes)}, but 2 GiB are required`;
  if (disk.content !== undefined && !wipe)
    return `${what} contains ${disk.content}; it must be wiped before it can be used`;
  return undefined;
}

function checkCeph(
  { disks, publicNetwork, clusterNetwork }: CephSetup,
  { hosts, ceph, cephDisks }: CloudInventory,
): readonly string[] {
  const serving = hosts.filter(({ name }) => disks.some(({ member }) => member === name));
  const having = hosts.filter(({ programs }) => programs.ceph !== undefined);
  const releases = new Set(having.map(({ programs }) => programs.ceph?.split('.')[0]));
  const versions = having.map(({ name, programs }) => `${name} has ${programs.ceph ?? ''}`).join(', ');
  const subnets = [ceph?.spec.publicNetwork ?? publicNetwork, ceph?.spec.clusterNetwork ?? clusterNetwork];
  return [
    ...(disks.length + cephDisks.length === 0 ? ['Ceph needs at least one disk'] : []),
    ...serving.flatMap((host) => findProgramProblem(host, 'ceph') ?? []),
    ...(releases.size > 1 ? [`all members need the same release of Ceph, and ${versions}`] : []),
    ...subnets.flatMap((subnet) => (subnet === undefined ? [] : (findSubnetProblem(subnet, hosts) ?? []))),
  ];
}

export function findSubnetProblem(subnet: string, hosts: readonly CloudHost[]): string | undefined {
  if (!subnet.includes('/') || parseRange(subnet) === undefined)
    return `"${subnet}" is not a subnet such as 10.1.0.0/24`;
  const outside = hosts.filter(
    (host) => !listAddresses(host).some((address) => containsSubnet(subnet, address)),
  );
  return outside.length === 0
    ? undefined
    : `${outside.map(({ name }) => name).join(', ')} has no address in ${subnet}`;
}

function checkOvn(desired: OvnSetup, { hosts, networks }: CloudInventory): readonly string[] {
  const { parents, ipv4Gateway, ipv4Range, ipv6Gateway, nameservers = [], tunnelAddresses = [] } = desired;
  const uplink = findByName(networks, cloudObjectNames.uplink);
  const chosen = hosts.flatMap((host) =>
    host.interfaces.filter(({ name }) => name === parents.get(host.name)),
  );
  const kinds = new Set([
    ...chosen.map(({ isBridge }) => (isBridge ? 'host-bridge' : 'physical')),
    ...(uplink === undefined ? [] : [uplink.spec.type]),
  ]);
  const central = hosts.map((host) => findProgramProblem(host, 'ovn-central'));
  const isNew = uplink === undefined && parents.size > 0;
  const strangers = [...tunnelAddresses].filter(
    ([member, address]) =>
      !hosts.some((host) => host.name === member && listAddresses(host).includes(address)),
  );
  return [
    central.includes(undefined) ? undefined : central[0],
    ...[...parents].map(([member, parent]) =>
      findParentProblem(
        hosts.find(({ name }) => name === member),
        parent,
      ),
    ),
    kinds.size > 1
      ? `the uplink must be of the same type on all members, not ${[...kinds].join(' and ')}`
      : undefined,
    isNew && (ipv4Gateway ?? ipv6Gateway) === undefined
      ? 'the uplink needs an IPv4 or an IPv6 gateway'
      : undefined,
    ipv4Gateway === undefined
      ? undefined
      : (findGatewayProblem(ipv4Gateway, 4) ?? findRangeProblem(ipv4Range ?? '', ipv4Gateway, hosts)),
    ipv6Gateway === undefined ? undefined : findGatewayProblem(ipv6Gateway, 6),
    ...nameservers.map((server) =>
      isIP(server) === 0 ? `the name server "${server}" is not an IP address` : undefined,
    ),
    ...strangers.map(([member, address]) => `${member} does not have the address ${address} for its tunnels`),
  ].filter((problem) => problem !== undefined);
}

export function findParentProblem(host: CloudHost | undefined, parent: string): string | undefined {
  if (host === undefined) return `the member with the uplink ${parent} is not online`;
  const found = host.interfaces.find(({ name }) => name === parent);
  if (found === undefined)
    return `${host.name} has no interface ${parent}; it has ${host.interfaces.map(({ name }) => name).join(', ')}`;
  if (found.master !== undefined) return `${parent} of ${host.name} is a port of ${found.master}`;
  if (found.isBridge || found.addresses.length === 0) return undefined;
  return `${parent} of ${host.name} has an address, and OVN would take over all its traffic; choose an unused interface or a bridge`;
}

export function findGatewayProblem(gateway: string, family: 4 | 6): string | undefined {
  const isRight =
    gateway.includes('/') && parseRange(gateway) !== undefined && isIP(hostOfCidr(gateway)) === family;
  const example = family === 4 ? '192.0.2.1/24' : '2001:db8::1/64';
  return isRight ? undefined : `the gateway "${gateway}" is not an address with a prefix, such as ${example}`;
}

export function findRangeProblem(
  range: string,
  gateway: string,
  hosts: readonly CloudHost[],
): string | undefined {
  const ends = range.split('-');
  const [first, last] = ends.map((end) => (isIP(end) === 4 ? parseRange(end)?.first : undefined));
  if (ends.length !== 2 || first === undefined || last === undefined || first > last)
    return `"${range}" is not an address range for OVN's routers, such as 192.0.2.100-192.0.2.199`;
  if (!ends.every((end) => containsSubnet(gateway, end)))
    return `${range} is not within the subnet of ${gateway}`;
  const taken = [hostOfCidr(gateway), ...hosts.flatMap(listAddresses)].find((address) => {
    const { bits, first: at = -1n } = parseRange(address) ?? {};
    return bits === 32 && first <= at && at <= last;
  });
  return taken === undefined ? undefined : `${range} includes ${taken}, which the gateway or a member uses`;
}

/** Reports existing pools and networks of another type that have the names which the cloud needs. */
function checkNames(
  { local, ceph, ovn }: CloudSetup,
  { pools, networks }: CloudInventory,
): readonly string[] {
  const { localPool, remotePool, filePool, network } = cloudObjectNames;
  const isForeign = (name: string): boolean =>
    pools.some((pool) => pool.metadata.name === name && !usesManagedCeph(pool));
  const taken = [
    local &&
    findByName(pools, localPool)?.spec.driver !== undefined &&
    findByName(pools, localPool)?.spec.driver !== local.driver
      ? `pool ${localPool}`
      : undefined,
    ceph && isForeign(remotePool) ? `pool ${remotePool}` : undefined,
    ceph?.fileSystem === true && isForeign(filePool) ? `pool ${filePool}` : undefined,
    ovn && (findByName(networks, network)?.spec.type ?? 'ovn') !== 'ovn' ? `network ${network}` : undefined,
  ];
  return taken.flatMap((what) =>
    what === undefined ? [] : [`the ${what} already exists with another type, and the setup needs its name`],
  );
}

function listAddresses({ interfaces }: CloudHost): readonly string[] {
  return interfaces.flatMap(({ addresses }) => addresses.map(hostOfCidr));
}
