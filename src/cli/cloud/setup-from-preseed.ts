import { lacksParent } from '../../api/network/parent-network.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CloudPreseed, PreseedFilter, PreseedSystem } from './preseed.ts';
import { findDisk, findByName, type CloudHost, type CloudInventory } from './survey.ts';
import { localDrivers, type CloudSetup, type DiskSetup, type OvnSetup } from './setup.ts';
import type { HostDisk } from '../../api/cluster/host-resources.ts';
import { cloudObjectNames } from '../../api/names.ts';

/** Returns only the missing parts of the preseed, so that a second run neither repeats a request nor wipes a disk again. */
export function setupFromPreseed(preseed: CloudPreseed, survey: CloudInventory): CloudSetup {
  const pool = findByName(survey.pools, cloudObjectNames.localPool);
  const local: DiskSetup[] = [];
  const ceph: DiskSetup[] = [];
  for (const system of preseed.systems) {
    const host = survey.hosts.find(({ name }) => name === system.name);
    if (host === undefined) throw new UsageError(`${system.name} in the preseed is not an online member`);
    const isFree = ({ names }: HostDisk): boolean =>
      ![...system.disks.ceph, ...local, ...ceph].some(
        ({ member, path }) => member === host.name && names.includes(path),
      );
    if (pool?.spec.members?.some(({ name }) => name === host.name) !== true) {
      const filters = preseed.filters.local.map((filter) => ({ ...filter, max: 1 }));
      local.push(
        ...(system.disks.local.length > 0
          ? system.disks.local
          : applyFilters(filters, host, isFree, []).slice(0, 1)),
      );
    }
    const had = survey.cephDisks
      .filter(({ spec }) => spec.member === host.name)
      .map(({ spec }) => findDisk(host, spec.path) ?? spec.path);
    const named = system.disks.ceph.filter(({ path }) => !had.includes(findDisk(host, path) ?? path));
    ceph.push(
      ...(system.disks.ceph.length > 0 ? named : applyFilters(preseed.filters.ceph, host, isFree, had)),
    );
  }
  const driver = localDrivers.find((one) => one === pool?.spec.driver) ?? preseed.localDriver ?? 'btrfs';
  const wantsCeph = ceph.length > 0 || survey.cephDisks.length > 0 || preseed.ceph.fileSystem === true;
  return {
    local: local.length > 0 || pool !== undefined ? { driver, disks: local } : undefined,
    ceph: wantsCeph ? { ...preseed.ceph, disks: ceph } : undefined,
    ovn: readOvnSetup(preseed, survey),
  };
}

/**
 * Chooses a member's disks by the preseed's filters. Disks that the member already uses count toward a filter's minimum and
 * maximum. Only unused whole disks and loop devices are chosen, and without `wipe` only empty ones.
 */
function applyFilters(
  filters: readonly PreseedFilter[],
  { name: member, disks }: CloudHost,
  isFree: (disk: HostDisk) => boolean,
  had: readonly (HostDisk | string)[],
): readonly DiskSetup[] {
  const chosen = new Map<HostDisk, DiskSetup>();
  for (const { text, matches, min, max, wipe } of filters) {
    const counted = had.filter((disk) => typeof disk === 'string' || matches(disk)).length;
    const found = disks
      .filter(
        (disk) =>
          (disk.isWhole || disk.type === 'loop') &&
          disk.inUse === undefined &&
          (wipe || disk.content === undefined),
      )
      .filter((disk) => matches(disk) && isFree(disk) && !chosen.has(disk))
      .toSorted((a, b) => a.sizeBytes - b.sizeBytes)
      .slice(0, Math.max(0, max - counted));
    if (counted + found.length < min) {
      const what = wipe ? 'unused disks' : 'empty disks';
      throw new UsageError(
        `preseed: "${text}" finds ${counted + found.length} ${what} on ${member}, and find_min is ${min}`,
      );
    }
    for (const disk of found) chosen.set(disk, { member, path: disk.path, wipe });
  }
  return [...chosen.values()];
}

function readOvnSetup({ systems, ovn }: CloudPreseed, { networks }: CloudInventory): OvnSetup | undefined {
  const uplink = findByName(networks, cloudObjectNames.uplink);
  const byMember = (read: (system: PreseedSystem) => string | undefined) =>
    new Map(
      systems.flatMap((system) =>
        [read(system)].flatMap((value) => (value === undefined ? [] : [[system.name, value] as const])),
      ),
    );
  if (ovn === undefined && uplink === undefined && systems.every((system) => system.uplink === undefined))
    return undefined;
  const parents = byMember(({ name, uplink: parent }) =>
    uplink?.spec.type === 'bridge' || uplink === undefined || lacksParent(uplink, name) ? parent : undefined,
  );
  return {
    ...(uplink === undefined ? ovn : {}),
    parents,
    tunnelAddresses: byMember(({ tunnelAddress }) => tunnelAddress),
  };
}
