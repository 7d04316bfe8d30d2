import { mebibyte } from '../../base/sizes.ts';
import type { ClusterPlacement } from '../generated/cluster.ts';
import type { Member } from '../generated/member.ts';

// The minimum memory reserved for the host. musterd, its database and an ordinary system need about 250 MB; page cache
// and helpers grow with the host.
const leastKeptBytes = 256 * mebibyte;
const maxKeptBytes = 8 * 1024 * mebibyte;

/** Returns the host memory available to instances. The host agent enforces this limit, and placement uses it. */
export function allocatableMemoryBytes(hostBytes: number): number {
  const keptBytes = Math.min(leastKeptBytes + hostBytes / 10, maxKeptBytes, hostBytes / 2);
  return Math.floor((hostBytes - keptBytes) / mebibyte) * mebibyte;
}

/** Returns a member's resources for instances, which are 0 until it has reported its capacity. */
export function allocatableOf(member: Member | undefined): Readonly<Record<'cpus' | 'memoryBytes', number>> {
  const { cpus = 0, memoryBytes = 0 } = member?.status?.capacity ?? {};
  return { cpus, memoryBytes: allocatableMemoryBytes(memoryBytes) };
}

/** Returns by how much the reservations exceed the overcommit limit. They fit unless the result is positive. */
export function overcommitExcessOf(reserved: number, allocatable: number, percent: number): number {
  return reserved - (allocatable * percent) / 100;
}

/** The overcommit limits, in percent of a member's allocatable resources. */
export function overcommitSettings({
  cpuPercent = 1_000,
  memoryPercent = 100,
  diskPercent = 100,
}: ClusterPlacement = {}): Readonly<Record<'cpuPercent' | 'diskPercent' | 'memoryPercent', number>> {
  return { cpuPercent, memoryPercent, diskPercent };
}

/** The number of a memory limit such as "50%"; undefined for a size. */
export function readMemoryPercent(memory: string | undefined): number | undefined {
  return memory?.endsWith('%') === true ? Number.parseInt(memory) : undefined;
}

/** A percentage of a host's memory in whole MiB, but no more than the host has for instances. */
export function percentOfMemory(percent: number, hostBytes: number): number {
  const bytes = Math.floor((hostBytes * percent) / 100 / mebibyte) * mebibyte;
  return Math.min(bytes, allocatableMemoryBytes(hostBytes));
}

/** All memory of a member; 0 until it has reported it. */
export function totalMemoryBytes(member: Member | undefined): number {
  return member?.status?.capacity?.memoryBytes ?? 0;
}
