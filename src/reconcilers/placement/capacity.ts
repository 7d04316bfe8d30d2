import { formatBytes } from '../../api/formats/quantity.ts';
import type { ClusterPlacement } from '../../api/generated/cluster.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import {
  percentOfMemory,
  totalMemoryBytes,
  overcommitSettings,
  overcommitExcessOf,
} from '../../api/placement/allocatable.ts';
import { readBytes, toMebibytes, type ResourceDemand } from '../../api/placement/demand.ts';
import { isVolumeOnOrMovingTo } from '../../api/placement/move.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import type { GetPerMemberStatus } from './fitness.ts';
import type { Filter } from './filter-hosts.ts';

/** Compares reservations, never current usage, with a member's capacity, so that the result stays valid. */
export function buildCapacityFilter(
  { cpus, memoryBytes, memoryPercent: share, pool, diskBytes }: ResourceDemand,
  settings: ClusterPlacement,
  partsOf: GetPerMemberStatus,
  reservedByAllBytes?: number,
): Filter {
  const { cpuPercent, memoryPercent, diskPercent } = overcommitSettings(settings);
  const lacksCpus = `lacks capacity for ${cpus} more ${cpus === 1 ? 'CPU' : 'CPUs'}`;
  const lacksMemory = `does not have enough memory (needs ${share === undefined ? formatBytes(memoryBytes) : `${share}% of it`})`;
  const lacksDisk = `does not have enough space (needs ${formatBytes(diskBytes)}) in storage pool ${pool}`;
  const fixedMebibytes = toMebibytes(memoryBytes);
  const parts = partsOf('pool', pool);
  return (host) => {
    if (cpus > 0 && exceeds(cpus, host.reserved.cpus, host.cpus, cpuPercent)) return lacksCpus;
    const mebibytes =
      share === undefined
        ? fixedMebibytes
        : toMebibytes(percentOfMemory(share, totalMemoryBytes(host.member)));
    if (mebibytes > 0 && exceeds(mebibytes, host.reservedMebibytes, host.mebibytes, memoryPercent))
      return lacksMemory;
    if (diskBytes === 0) return undefined;
    const totalBytes = parts.get(host.name)?.totalBytes ?? 0;
    return exceeds(
      diskBytes,
      reservedByAllBytes ?? host.reserved.diskBytes.get(pool) ?? 0,
      totalBytes,
      diskPercent,
    )
      ? lacksDisk
      : undefined;
  };
}

/** A volume that moves with the instance, and the volumes with the same name and pool on other members. */
export interface AttachedVolume {
  readonly volume: StorageVolume;
  readonly namesakes: readonly StorageVolume[];
}

/**
 * Returns a filter per volume: its name must be free, and its pool must have space for all that the instance brings into it.
 */
export function buildVolumeFilters(
  attachedVolumes: readonly AttachedVolume[],
  demand: ResourceDemand,
  settings: ClusterPlacement,
  partsOf: GetPerMemberStatus,
): readonly Filter[] {
  const { diskPercent } = overcommitSettings(settings);
  return attachedVolumes.map(({ volume, namesakes }) => ({ name, reserved }) => {
    const { pool, size } = volume.spec;
    if (namesakes.some((other) => isVolumeOnOrMovingTo(other, name)))
      return `has another volume ${nameInPool(volume)} in storage pool ${pool}`;
    if (size === undefined) return undefined;
    const wanted = attachedVolumes
      .filter((one) => one.volume.spec.pool === pool && !isVolumeOnOrMovingTo(one.volume, name))
      .reduce(
        (sum, one) => sum + readBytes(one.volume.spec.size),
        demand.pool === pool ? demand.diskBytes : 0,
      );
    const totalBytes = partsOf('pool', pool).get(name)?.totalBytes ?? 0;
    return exceeds(wanted, reserved.diskBytes.get(pool) ?? 0, totalBytes, diskPercent)
      ? `does not have enough space for volume ${volume.metadata.name} in storage pool ${pool}`
      : undefined;
  });
}

function exceeds(wanted: number, reserved: number, allocatable: number, percent: number): boolean {
  return overcommitExcessOf(reserved + wanted, allocatable, percent) > 0;
}
