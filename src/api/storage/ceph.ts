import { isTrue } from '../conditions.ts';
import type { CephCluster } from '../generated/ceph-cluster.ts';
import type { CephDisk } from '../generated/ceph-disk.ts';
import type { StoragePool } from '../generated/storage-pool.ts';

/** The name of the single CephCluster. */
export const cephName = 'ceph';
/** The Secret in muster-system with Ceph's keys `mon` and `admin`. */
export const cephKeysSecret = 'ceph-keys';
export const defaultCephReplicas = 3;

/** Encodes 16 random bytes as a cephx secret, after its type (AES), an unused timestamp and the length. */
export function encodeCephKey(random: Uint8Array): string {
  return Buffer.from([1, 0, ...Array<number>(8).fill(0), random.length, 0, ...random]).toString('base64');
}

export function usesManagedCeph({ spec }: StoragePool): boolean {
  return (spec.ceph ?? spec.cephfs)?.managed === true;
}

export function isCephReady(cluster: CephCluster | undefined): boolean {
  return isTrue(cluster?.status, 'Ready');
}

/** Returns the Ceph disks and monitors that prevent a member's removal. */
export function listCephDisksAndMonitorsOn(
  member: string,
  cluster: CephCluster | undefined,
  disks: readonly CephDisk[],
): readonly string[] {
  const monitors = cluster?.status?.monitors ?? [];
  const { monitors: counted = [] } = cluster?.status?.report ?? {};
  // Ceph counts a dropped monitor toward its quorum until the Ceph controller removes it. That monitor's member is no longer
  // known, so it blocks the removal of every member.
  const unseated = counted.filter((name) => monitors.every((seat) => seat.name !== name));
  return [
    ...disks.filter(({ spec }) => spec.member === member).map(({ metadata }) => `disk ${metadata.name}`),
    ...monitors.filter((seat) => seat.member === member).map(({ name }) => `monitor ${name}`),
    ...unseated.map((name) => `monitor ${name}`),
  ];
}

/**
 * Returns why these disks alone are too few for the configured copies, or undefined. Checks only their number, not their
 * size.
 */
export function findCephDiskShortage(
  cluster: CephCluster | undefined,
  disks: readonly CephDisk[],
): string | undefined {
  const { copies = 0, failureDomain, osds = [] } = cluster?.status?.report ?? {};
  const up = new Set(osds.filter(({ state }) => state === 'Up').map(({ uid }) => uid));
  const staying = disks.filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined && up.has(metadata.uid ?? ''),
  );
  const isByMember = failureDomain === 'Member';
  const places = new Set(staying.map(({ metadata, spec }) => (isByMember ? spec.member : metadata.name)))
    .size;
  if (places >= copies) return undefined;
  const what = isByMember ? 'members with a disk' : 'disks';
  return `Ceph keeps ${copies} copies on different ${what}, and only ${places} would be left; add one first, or lower spec.copies of the CephCluster`;
}

/** Returns why too few disks would remain after this member's removal, or undefined if enough remain or it has no disk. */
export function findDiskShortageAfterRemoval(
  member: string,
  cluster: CephCluster | undefined,
  disks: readonly CephDisk[],
): string | undefined {
  const others = disks.filter(({ spec }) => spec.member !== member);
  return others.length === disks.length ? undefined : findCephDiskShortage(cluster, others);
}

/** Whether `some` is a majority of `all` voters or monitors. */
export function isMajority(some: number, all: number): boolean {
  return some > all / 2;
}

/** Returns why the managed Ceph cluster would stop serving some or all data without these members, or undefined. */
export function findCephAvailabilityLoss(
  away: ReadonlySet<string>,
  cluster: CephCluster | undefined,
  disks: readonly CephDisk[],
): string | undefined {
  const { monitors = [], report: { copies = 0, failureDomain } = {} } = cluster?.status ?? {};
  if (monitors.length === 0) return undefined;
  if (!isMajority(monitors.filter(({ member }) => !away.has(member)).length, monitors.length))
    return "most of Ceph's monitors would be down";
  const lost = disks.filter(({ spec }) => away.has(spec.member));
  const places = failureDomain === 'Member' ? new Set(lost.map(({ spec }) => spec.member)).size : lost.length;
  // Ceph's default `min_size` allows the loss of half of the copies, rounded down.
  return places > Math.floor(copies / 2)
    ? `Ceph would have too few of its ${copies} copies of some data`
    : undefined;
}
