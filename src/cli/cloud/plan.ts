import { posix } from 'node:path';
import type { HostDisk } from '../../api/cluster/host-resources.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { NetworkSpec } from '../../api/generated/network.ts';
import {
  cephClusters,
  cephDisks,
  members,
  networks,
  profiles,
  storagePools,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { cephName } from '../../api/storage/ceph.ts';
import { cloudObjectNames } from '../../api/names.ts';
import { overlaps } from '../../base/net/subnets.ts';
import { findDisk, findByName, type CloudInventory } from './survey.ts';
import type { CephSetup, CloudSetup, DiskSetup, LocalSetup, OvnSetup } from './setup.ts';

/** One object to create, or to change with a merge patch. */
export interface Change {
  readonly resource: Resource<KubernetesObject>;
  readonly name: string;
  /** Absent for an object to create. */
  readonly stored?: KubernetesObject | undefined;
  readonly spec: object;
  /** A description for the user. */
  readonly what: string;
}

export interface ClaimedDisk {
  readonly member: string;
  readonly disk: HostDisk;
  readonly purpose: string;
}

export interface CloudPlan {
  readonly disks: readonly ClaimedDisk[];
  /** The objects to write. Controllers order them by their dependencies, so the setup continues if this program exits. */
  readonly changes: readonly Change[];
}

/** `desired` must have passed `validateSetup`. */
export function planCloud(desired: CloudSetup, survey: CloudInventory): CloudPlan {
  const { local, ceph, ovn } = desired;
  const ofLocal = take(local?.disks, `pool ${cloudObjectNames.localPool} (${local?.driver ?? ''})`, survey);
  const ofCeph = take(ceph?.disks, 'Ceph', survey);
  const changes = [
    ...(local === undefined ? [] : planLocal(local, ofLocal, survey)),
    ...(ceph === undefined ? [] : planCeph(ceph, ofCeph, survey)),
    ...(ovn === undefined ? [] : planOvn(ovn, survey)),
  ];
  return { disks: [...ofLocal, ...ofCeph], changes: [...changes, ...planProfile(desired, survey)] };
}

export function formatPlan({ disks, changes }: CloudPlan): string {
  const lines = [
    ...disks.map(({ member, disk: { path, sizeBytes, content }, purpose }) => {
      const act = content === undefined ? 'format' : `WIPE the ${content} on, and format,`;
      return `${act} ${path} of ${member} (${humanizeBytes(sizeBytes)}) for ${purpose}`;
    }),
    ...changes.flatMap(({ resource, name, stored, what }) =>
      what === '' ? [] : [`${stored === undefined ? 'create' : 'change'} ${resource.kind} ${name}: ${what}`],
    ),
  ];
  return lines.map((line) => `  ${line}\n`).join('');
}

function take(
  requests: readonly DiskSetup[] = [],
  purpose: string,
  { hosts }: CloudInventory,
): readonly ClaimedDisk[] {
  return requests.flatMap(({ member, path }) =>
    hosts.flatMap((host) => {
      const disk = host.name === member ? findDisk(host, path) : undefined;
      return disk === undefined ? [] : [{ member, disk, purpose }];
    }),
  );
}

function planLocal(
  { driver }: LocalSetup,
  disks: readonly ClaimedDisk[],
  { hosts, pools }: CloudInventory,
): readonly Change[] {
  const name = cloudObjectNames.localPool;
  const stored = findByName(pools, name);
  const had = stored?.spec.members ?? [];
  const added = hosts
    .filter((host) => had.every((entry) => entry.name !== host.name))
    .map((host) => ({
      name: host.name,
      source: disks.find(({ member }) => member === host.name)?.disk.path,
    }));
  if (added.length === 0) return [];
  const own =
    stored === undefined
      ? { description: 'One local disk on each member', driver, waitsForEntries: true }
      : {};
  const what = `${driver} on ${added.map((entry) => entry.name + (entry.source === undefined ? ' (in a loop file)' : '')).join(', ')}`;
  return [{ resource: storagePools, name, stored, spec: { ...own, members: [...had, ...added] }, what }];
}

function planCeph(
  desired: CephSetup,
  disks: readonly ClaimedDisk[],
  survey: CloudInventory,
): readonly Change[] {
  const { fileSystem, publicNetwork, clusterNetwork, config } = desired;
  const { ceph: stored, pools } = survey;
  const changes: Change[] = [];
  const cluster = { resource: cephClusters, name: cephName, stored };
  if (stored === undefined)
    changes.push({
      ...cluster,
      spec: { fileSystem, publicNetwork, clusterNetwork, config },
      what: describeRedundancy(disks),
    });
  else if (fileSystem === true && stored.spec.fileSystem !== true)
    changes.push({ ...cluster, spec: { fileSystem }, what: 'with a CephFS' });
  const names = new Set(survey.cephDisks.map(({ metadata }) => metadata.name));
  for (const { member, disk } of disks) {
    const stem = `${member}-${posix
      .basename(disk.path)
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, '-')
      .slice(0, 150)
      .replace(/-$/, '')}`;
    let name = stem;
    for (let count = 2; names.has(name); count += 1) name = `${stem}-${count}`;
    names.add(name);
    changes.push({ resource: cephDisks, name, spec: { member, path: disk.path }, what: '' });
  }
  const wanted = [
    [cloudObjectNames.remotePool, 'ceph', 'Ceph disks, which survive the loss of a member'],
    ...((fileSystem ?? stored?.spec.fileSystem) === true
      ? [[cloudObjectNames.filePool, 'cephfs', 'CephFS volumes, which many instances can share']]
      : []),
  ] as const;
  for (const [name, driver, description] of wanted) {
    const spec = { description, driver, [driver]: { managed: true } };
    if (findByName(pools, name) === undefined)
      changes.push({ resource: storagePools, name, spec, what: driver });
  }
  return changes;
}

function describeRedundancy(disks: readonly ClaimedDisk[]): string {
  const hosts = new Set(disks.map(({ member }) => member)).size;
  if (hosts >= 3) return '3 copies of all data, each on a different member';
  return `it does NOT survive the loss of ${disks.length === 1 ? 'its disk' : 'a member'} until three members have disks`;
}

function planOvn(desired: OvnSetup, survey: CloudInventory): readonly Change[] {
  const { uplink, network: name } = cloudObjectNames;
  const tunnels = [...(desired.tunnelAddresses ?? [])].flatMap(([member, tunnelAddress]) => {
    const stored = findByName(survey.members, member);
    const change = {
      resource: members,
      name: member,
      stored,
      spec: { ovn: { tunnelAddress } },
      what: `tunnel endpoints: ${tunnelAddress}`,
    };
    return stored?.spec.ovn?.tunnelAddress === tunnelAddress ? [] : [change];
  });
  const spec: NetworkSpec = { description: 'A network that spans all members', type: 'ovn', ovn: { uplink } };
  const own =
    findByName(survey.networks, name) === undefined
      ? [{ resource: networks, name, spec, what: `OVN, with the uplink ${uplink}` }]
      : [];
  return [...tunnels, ...planUplink(desired, survey), ...own];
}

function planUplink(desired: OvnSetup, survey: CloudInventory): readonly Change[] {
  const { parents, ipv4Gateway, ipv4Range, ipv6Gateway, nameservers } = desired;
  const name = cloudObjectNames.uplink;
  const stored = findByName(survey.networks, name);
  const had = stored?.spec.members ?? [];
  const added = [...parents].map(([member, parent]) => ({ name: member, parent }));
  const what = added.map((entry) => `${entry.parent} of ${entry.name}`).join(', ');
  if (stored !== undefined) {
    const kept = had.filter((entry) => !parents.has(entry.name));
    return added.length === 0
      ? []
      : [{ resource: networks, name, stored, spec: { members: [...kept, ...added] }, what }];
  }
  const description = 'Uplink of the OVN networks';
  if (added.length === 0) {
    const net = chooseSubnet(survey);
    const spec: NetworkSpec = {
      description,
      type: 'bridge',
      ipv4: { address: `${net}.1/24`, nat: true, dhcp: false },
      ipv6: { address: 'none' },
      uplink: { ovnRanges: [`${net}.10-${net}.250`] },
    };
    return [{ resource: networks, name, spec, what: "outbound traffic uses a member's address" }];
  }
  const isBridge = survey.hosts.some((host) =>
    host.interfaces.some((one) => one.name === parents.get(host.name) && one.isBridge),
  );
  const ovnRanges = ipv4Range === undefined ? undefined : [ipv4Range];
  const uplink = { ipv4Gateway, ipv6Gateway, ovnRanges, nameservers: nameservers && [...nameservers] };
  const spec: NetworkSpec = {
    description,
    type: isBridge ? 'host-bridge' : 'physical',
    members: added,
    uplink,
  };
  return [{ resource: networks, name, spec, what }];
}

/** Returns the first three bytes of a /24 subnet that no member and no network uses. */
function chooseSubnet({ hosts, networks: all }: CloudInventory): string {
  const taken = [
    ...hosts.flatMap(({ interfaces }) => interfaces.flatMap(({ addresses }) => addresses)),
    ...all.flatMap(({ status }) => status?.ipv4Address ?? []),
  ];
  const candidates = ['10.250', '172.30', '192.168'].flatMap((start) =>
    [250, 251, 252, 253].map((third) => `${start}.${third}`),
  );
  return candidates.find((net) => !taken.some((one) => overlaps(one, `${net}.0/24`))) ?? '198.18.0';
}

/** Changes only those devices of the default profile that still have a new cluster's values. */
function planProfile(
  { local, ceph, ovn }: CloudSetup,
  { freeProfile: stored }: CloudInventory,
): readonly Change[] {
  const { root, eth0 } = stored?.spec.devices ?? {};
  const best = ceph === undefined ? local && cloudObjectNames.localPool : cloudObjectNames.remotePool;
  const pool = root?.disk?.pool === 'local' ? best : undefined;
  const network =
    eth0?.nic?.network === 'musterbr0' && ovn !== undefined ? cloudObjectNames.network : undefined;
  if (pool === undefined && network === undefined) return [];
  const devices = { root: pool && { disk: { pool } }, eth0: network && { nic: { network } } };
  const what = `a root disk in the pool "${pool ?? root?.disk?.pool ?? ''}" and a NIC on "${network ?? eth0?.nic?.network ?? ''}"`;
  return [
    {
      resource: profiles,
      name: 'default',
      stored,
      spec: { description: what.replace('a', 'A'), devices },
      what,
    },
  ];
}
